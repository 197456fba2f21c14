//go:build !purego

#include "textflag.h"

// ALL sets each octet of a register to c.
#define ALL(c, x, y) \
	MOVL $c, AX; \
	VMOVD AX, x; \
	VPBROADCASTB x, y

// HEX sets the octets of valid for the hex digits in text, and replaces these by their values.
#define HEX(text, valid) \
	VPOR     Y15, text, Y5; \
	VPSUBB   Y14, text, text; /* 0 to 9 for a digit */ \
	VPSUBB   Y13, Y5, Y5; /* 0 to 5 for a letter */ \
	VPMINUB  Y12, text, valid; \
	VPCMPEQB text, valid, valid; \
	VPMINUB  Y11, Y5, Y6; \
	VPCMPEQB Y5, Y6, Y6; \
	VPOR     Y6, valid, valid; \
	VPADDB   Y10, Y5, Y5; \
	VPMINUB  Y5, text, text

// KEEP appends those of the low eight octets of a register for which the low bits of BX are set.
#define KEEP(x) \
	MOVBLZX BX, AX; \
	VMOVQ   (R8)(AX*8), X2; \
	VPSHUFB X2, x, X2; \
	VMOVQ   X2, (DI); \
	POPCNTL AX, AX; \
	ADDQ    AX, DI; \
	SHRL    $8, BX

// func decodeLinesAVX2(dst, src []byte, kept *[256][8]byte) (read, wrote int)
TEXT ·decodeLinesAVX2(SB), NOSPLIT, $0-72
	MOVQ dst_base+0(FP), DI
	MOVQ src_base+24(FP), SI
	MOVQ src_len+32(FP), R9
	MOVQ kept+48(FP), R8
	ADDQ SI, R9   // the end of src
	MOVQ SI, R10  // after the last whole line in src
	MOVQ DI, R11  // and in dst
	XORL R12, R12 // first octets of the next step that belong to an escape
	ALL(0x20, X15, Y15) // space
	ALL(0x30, X14, Y14) // "0"
	ALL(0x61, X13, Y13) // "a"
	ALL(9, X12, Y12)    // also a tab
	ALL(5, X11, Y11)
	ALL(10, X10, Y10)   // also LF
	ALL(13, X9, Y9)     // CR
	ALL(0x3d, X8, Y8)   // "="

next:
	LEAQ    34(SI), AX
	CMPQ    AX, R9
	JHI     done
	VMOVDQU (SI), Y0
	VMOVDQU 1(SI), Y1
	VMOVDQU 2(SI), Y2

	// Y7: a blank before CR or LF. Y3: CRLF follows.
	VPCMPEQB Y15, Y0, Y7
	VPCMPEQB Y12, Y0, Y4
	VPOR     Y4, Y7, Y7
	VPCMPEQB Y9, Y1, Y3
	VPCMPEQB Y10, Y1, Y4
	VPOR     Y3, Y4, Y4
	VPAND    Y4, Y7, Y7
	VPCMPEQB Y10, Y2, Y4
	VPAND    Y4, Y3, Y3
	VPMOVMSKB Y3, BX
	VPMOVMSKB Y7, R13
	VPCMPEQB Y10, Y0, Y4
	VPMOVMSKB Y4, DX // line ends

	HEX(Y1, Y3)
	HEX(Y2, Y4)
	VPAND     Y4, Y3, Y3
	VPAND     Y3, Y1, Y1 // so that the shift moves nothing into the next octet
	VPSLLW    $4, Y1, Y1
	VPOR      Y2, Y1, Y1
	VPCMPEQB  Y8, Y0, Y4
	VPBLENDVB Y4, Y1, Y0, Y0
	VPMOVMSKB Y3, AX
	VPMOVMSKB Y4, CX // each "="

	// R13: what ends the usual lines. BX: the octets to keep.
	ORL   BX, AX
	ANDNL CX, AX, AX
	ORL   AX, R13
	ANDL  CX, BX
	ORL   R12, BX
	LEAQ  (CX)(CX*1), R12
	SHLQ  $2, CX
	ORQ   CX, R12
	ORL   R12, BX
	SHRQ  $32, R12
	NOTL  BX

	// Note the last line end before R13, if there is one.
	BLSMSKL R13, AX
	ANDL    AX, DX
	BSRL    DX, CX
	INCL    CX
	BZHIL   CX, BX, AX
	POPCNTL AX, AX
	ADDQ    SI, CX
	ADDQ    DI, AX
	TESTL   DX, DX
	CMOVQNE CX, R10
	CMOVQNE AX, R11

	VEXTRACTI128 $1, Y0, X1
	KEEP(X0)
	VPSRLDQ $8, X0, X0
	KEEP(X0)
	KEEP(X1)
	VPSRLDQ $8, X1, X1
	KEEP(X1)
	ADDQ  $32, SI
	TESTL R13, R13
	JZ    next

done:
	SUBQ src_base+24(FP), R10
	SUBQ dst_base+0(FP), R11
	MOVQ R10, read+56(FP)
	MOVQ R11, wrote+64(FP)
	VZEROUPPER
	RET
