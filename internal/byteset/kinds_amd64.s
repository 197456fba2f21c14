//go:build !purego

#include "textflag.h"

DATA octets<>+0(SB)/4, $0x0f0f0f0f
DATA octets<>+4(SB)/4, $0x20202020
DATA octets<>+8(SB)/4, $0x3f3f3f3f  // moves 'A' to the least signed octet
DATA octets<>+12(SB)/4, $0x9a9a9a9a // and the octet after 'Z' to this one
GLOBL octets<>(SB), RODATA|NOPTR, $16

// HALF sets a bit in out for each of 32 octets that is in the set in Y4 and Y5. high has their high bits.
#define HALF(text, high, out) \
	VPSHUFB   text, Y4, Y6; \
	VPSHUFB   high, Y5, Y7; \
	VPAND     Y7, Y6, Y6; \
	VPCMPEQB  Y7, Y6, Y6; \
	VPMOVMSKB Y6, out

// MARK stores the marks of the i-th set. BX has a bit for each octet of the text.
#define MARK(i) \
	VBROADCASTI128 (i*32)(AX), Y4; \
	VBROADCASTI128 (i*32+16)(AX), Y5; \
	HALF(Y0, Y2, DX); \
	HALF(Y1, Y3, CX); \
	SHLQ $32, CX; \
	ORQ  CX, DX; \
	ANDQ BX, DX; \
	MOVQ DX, (i*8)(DI)

// FOLD stores 32 octets in folded form. Y2 to Y4 have the last three constants.
#define FOLD(text, to) \
	VPADDB   Y3, text, Y5; \
	VPCMPGTB Y5, Y4, Y5; \
	VPAND    Y2, Y5, Y5; \
	VPOR     text, Y5, Y5; \
	VPMAXUB  Y2, Y5, Y5; \
	VMOVDQU  Y5, to

// func readKinds(k *Kinds, block *Block, b []byte)
TEXT ·readKinds(SB), NOSPLIT, $0-40
	CMPB ·hasAVX2(SB), $0
	JEQ  portable
	MOVQ b_base+16(FP), SI
	MOVQ b_len+24(FP), CX
	MOVQ $-1, BX
	CMPQ CX, $64
	JGE  read

	// This reads octets after b and ignores them, but only in a page that b is in.
	TESTQ CX, CX
	JZ    portable
	MOVL  SI, DX
	ANDL  $4095, DX
	CMPL  DX, $(4096-64)
	JGT   portable
	SHLQ  CX, BX
	NOTQ  BX

read:
	MOVQ    k+0(FP), AX
	MOVQ    block+8(FP), DI
	VMOVDQU (SI), Y0
	VMOVDQU 32(SI), Y1
	VPBROADCASTD octets<>+4(SB), Y2
	VPBROADCASTD octets<>+8(SB), Y3
	VPBROADCASTD octets<>+12(SB), Y4
	FOLD(Y0, 32(DI))
	FOLD(Y1, 64(DI))
	VPBROADCASTD octets<>+0(SB), Y4
	VPSRLW $4, Y0, Y2
	VPSRLW $4, Y1, Y3
	VPAND  Y4, Y2, Y2
	VPAND  Y4, Y3, Y3
	MARK(0)
	MARK(1)
	MARK(2)
	MARK(3)
	VZEROUPPER
	RET

portable:
	JMP ·readKindsPortably(SB)
