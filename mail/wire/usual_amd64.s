//go:build !purego

#include "textflag.h"

// FILL fills a vector with one octet.
#define FILL(octet, x, y) \
	MOVL  octet, AX; \
	VMOVD AX, x; \
	VPBROADCASTB x, y

// func measureUsualLines(p []byte, longest int) int
TEXT ·measureUsualLines(SB), NOSPLIT, $0-40
	MOVQ  p_base+0(FP), SI
	MOVQ  p_len+8(FP), R8
	MOVQ  longest+24(FP), R9
	SUBQ  $33, R8 // the last offset at which a step may begin
	FILL($0x0d, X5, Y5)
	FILL($0x0a, X6, Y6)
	FILL($0x2e, X7, Y7)
	VPXOR Y8, Y8, Y8
	XORL  DI, DI // offset of the step
	XORL  BX, BX // offset of the line

next:
	VMOVDQU   (SI)(DI*1), Y0
	VMOVDQU   1(SI)(DI*1), Y1
	VPCMPEQB  Y0, Y5, Y2
	VPCMPEQB  Y1, Y6, Y3
	VPXOR     Y3, Y2, Y2 // half of a CRLF
	VPCMPEQB  Y0, Y8, Y3
	VPOR      Y3, Y2, Y2 // NUL
	VPCMPEQB  Y0, Y6, Y4
	VPCMPEQB  Y1, Y7, Y3
	VPAND     Y4, Y3, Y3
	VPOR      Y3, Y2, Y2 // LF and dot
	VPMOVMSKB Y2, AX
	TESTL     AX, AX
	JNZ       done
	VPMOVMSKB Y4, AX
	BSRL      AX, AX
	LEAQ      1(DI)(AX*1), AX
	CMOVQNE   AX, BX // if there is an LF
	ADDQ      $32, DI
	LEAQ      (BX)(R9*1), AX
	CMPQ      DI, AX
	JGT       done
	CMPQ      DI, R8
	JLE       next

done:
	MOVQ BX, ret+32(FP)
	VZEROUPPER
	RET
