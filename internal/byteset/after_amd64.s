//go:build !purego

#include "textflag.h"

// PAIRS sets the octets of out where Y2 is followed by one of the set in Y3 and Y4. Y5 has the low bits.
#define PAIRS(at, out) \
	VMOVDQU  (at+1)(SI), out; \
	VPSRLW   $4, out, Y6; \
	VPAND    Y5, Y6, Y6; \
	VPSHUFB  out, Y3, out; \
	VPSHUFB  Y6, Y4, Y6; \
	VPAND    Y6, out, out; \
	VPCMPEQB Y6, out, out; \
	VPCMPEQB at(SI), Y2, Y6; \
	VPAND    Y6, out, out

// func skipToAfter(first byte, second *Set, b []byte) int
TEXT ·skipToAfter(SB), NOSPLIT, $0-48
	MOVQ b_base+16(FP), SI
	MOVQ b_len+24(FP), BX
	CMPB ·hasAVX2(SB), $0
	JEQ  done
	SUBQ $65, BX
	JLT  done
	ADDQ SI, BX // where the last block may begin
	MOVQ second+8(FP), AX
	VBROADCASTI128 (AX), Y3
	VBROADCASTI128 16(AX), Y4
	MOVL           $0x0f, AX
	VMOVD          AX, X5
	VPBROADCASTB   X5, Y5
	MOVBLZX        first+0(FP), AX
	VMOVD          AX, X2
	VPBROADCASTB   X2, Y2

next:
	PAIRS(0, Y0)
	PAIRS(32, Y1)
	VPOR      Y1, Y0, Y0
	VPMOVMSKB Y0, AX
	TESTL     AX, AX
	JNZ       found
	ADDQ      $64, SI
	CMPQ      SI, BX
	JLS       next

found:
	VZEROUPPER

done:
	SUBQ b_base+16(FP), SI
	MOVQ SI, ret+40(FP)
	RET
