//go:build !purego

#include "textflag.h"

DATA lowBits<>+0(SB)/4, $0x0f0f0f0f
GLOBL lowBits<>(SB), RODATA|NOPTR, $4

// LOAD loads the rows and columns of the Set at a register.
#define LOAD(set, rows, columns) \
	VBROADCASTI128 (set), rows; \
	VBROADCASTI128 16(set), columns

// MATCH sets a bit in out for each of the 32 octets at from that is in a set. Y5 has lowBits.
#define MATCH(from, rows, columns, out) \
	VMOVDQU   from, Y0; \
	VPSRLW    $4, Y0, Y1; \
	VPAND     Y5, Y1, Y1; \
	VPSHUFB   Y0, rows, Y0; \
	VPSHUFB   Y1, columns, Y1; \
	VPAND     Y1, Y0, Y0; \
	VPCMPEQB  Y1, Y0, Y0; \
	VPMOVMSKB Y0, out

// func find(s *Set, b []byte) int
TEXT ·find(SB), NOSPLIT, $0-40
	CMPB ·hasAVX2(SB), $0
	JEQ  portable
	MOVQ s+0(FP), AX
	MOVQ b_base+8(FP), SI
	MOVQ b_len+16(FP), BX
	LOAD(AX, Y3, Y4)
	VPBROADCASTD lowBits<>(SB), Y5
	XORL DI, DI
	MOVQ BX, R8
	SUBQ $32, R8 // where the last 32 octets begin
	JLT  short

next:
	MATCH((SI)(DI*1), Y3, Y4, DX)
	TESTL DX, DX
	JNZ   found
	CMPQ  DI, R8
	JEQ   done
	ADDQ  $32, DI
	CMPQ  DI, R8
	CMOVQGT R8, DI // the last step overlaps the one before
	JMP   next

found:
	BSFL DX, DX
	LEAQ (DI)(DX*1), BX

done:
	MOVQ BX, ret+32(FP)
	VZEROUPPER
	RET

	// Like bytes.IndexByte, this reads octets beside b and ignores them, but only in pages that b is in.
short:
	TESTQ BX, BX
	JZ    done
	MOVL  SI, CX
	ANDL  $4095, CX
	CMPL  CX, $(4096-32)
	JGT   endOfPage
	MATCH((SI), Y3, Y4, DX)

bound:
	BTSL BX, DX // a match at len(b)
	JMP  found

endOfPage:
	MATCH((SI)(R8*1), Y3, Y4, DX)
	MOVL R8, CX
	NEGL CX
	SHRL CX, DX
	JMP  bound

portable:
	JMP ·findPortably(SB)

// func findUpTo(s *Set, b []byte, c byte) (first, end int)
TEXT ·findUpTo(SB), NOSPLIT, $0-56
	CMPB ·hasAVX2(SB), $0
	JEQ  portable
	MOVQ s+0(FP), AX
	MOVQ b_base+8(FP), SI
	MOVQ b_len+16(FP), BX // the octets that are left
	LOAD(AX, Y3, Y4)
	VPBROADCASTD lowBits<>(SB), Y5
	VPBROADCASTB c+32(FP), Y6
	XORL DI, DI
	MOVQ BX, R9 // first

	// Steps of 64 octets make most searches in markup end in the first one.
next:
	XORL R10, R10
	CMPQ BX, $64
	JLT  short

step:
	MATCH((SI), Y3, Y4, CX)
	MATCH(32(SI), Y3, Y4, AX)
	SHLQ      $32, AX
	ORQ       AX, CX
	VPCMPEQB  (SI), Y6, Y0
	VPCMPEQB  32(SI), Y6, Y1
	VPMOVMSKB Y0, DX
	VPMOVMSKB Y1, AX
	SHLQ      $32, AX
	ORQ       R10, DX
	ORQ       AX, DX
	ORQ       DX, CX
	BSFQ      CX, CX
	CMOVQEQ   R9, CX // none: beyond what is known
	ADDQ      DI, CX
	CMPQ      CX, R9
	CMOVQLT   CX, R9
	BSFQ      DX, DX
	JNZ       found
	ADDQ      $64, SI
	ADDQ      $64, DI
	SUBQ      $64, BX
	JMP       next

found:
	ADDQ DX, DI

done:
	MOVQ R9, first+40(FP)
	MOVQ DI, end+48(FP)
	VZEROUPPER
	RET

	// As in find, this reads octets after b and ignores them, but only in a page that b is in.
short:
	TESTQ BX, BX
	JZ    done
	BTSQ  BX, R10 // an end at len(b)
	MOVL  SI, CX
	ANDL  $4095, CX
	CMPL  CX, $(4096-64)
	JLE   step
	VZEROUPPER

portable:
	JMP ·findUpToPortably(SB)

// func findPair(first, second *Set, b []byte) int
TEXT ·findPair(SB), NOSPLIT, $0-48
	CMPB ·hasAVX2(SB), $0
	JEQ  portable
	MOVQ b_len+24(FP), BX
	MOVQ BX, R8
	SUBQ $33, R8 // where the last 32 pairs begin
	JLT  portable
	MOVQ first+0(FP), AX
	MOVQ second+8(FP), CX
	MOVQ b_base+16(FP), SI
	LOAD(AX, Y3, Y4)
	LOAD(CX, Y6, Y7)
	VPBROADCASTD lowBits<>(SB), Y5
	XORL DI, DI

next:
	MATCH((SI)(DI*1), Y3, Y4, DX)
	MATCH(1(SI)(DI*1), Y6, Y7, CX)
	ANDL CX, DX
	JNZ  found
	CMPQ DI, R8
	JEQ  done
	ADDQ $32, DI
	CMPQ DI, R8
	CMOVQGT R8, DI
	JMP  next

found:
	BSFL DX, DX
	LEAQ (DI)(DX*1), BX

done:
	MOVQ BX, ret+40(FP)
	VZEROUPPER
	RET

portable:
	JMP ·findPairPortably(SB)

// func mark(s *Set, block *[BlockSize]byte) uint64
TEXT ·mark(SB), NOSPLIT, $0-24
	CMPB ·hasAVX2(SB), $0
	JEQ  portable
	MOVQ s+0(FP), AX
	MOVQ block+8(FP), SI
	LOAD(AX, Y3, Y4)
	VPBROADCASTD lowBits<>(SB), Y5
	MATCH((SI), Y3, Y4, DX)
	MATCH(32(SI), Y3, Y4, CX)
	SHLQ $32, CX
	ORQ  CX, DX
	MOVQ DX, ret+16(FP)
	VZEROUPPER
	RET

portable:
	JMP ·markPortably(SB)
