//go:build !purego

#include "textflag.h"

// ALL sets each four octets of a register to v.
#define ALL(v, x, y) \
	MOVL $v, AX; \
	VMOVD AX, x; \
	VPBROADCASTD x, y

// func decodeGroupsAVX2(dst, src []byte, tables *[4][16]byte) (read, wrote int)
TEXT ·decodeGroupsAVX2(SB), NOSPLIT, $0-72
	MOVQ dst_base+0(FP), DI
	MOVQ dst_len+8(FP), R8
	MOVQ src_base+24(FP), SI
	MOVQ src_len+32(FP), R9
	MOVQ tables+48(FP), AX
	ADDQ DI, R8 // the end of dst
	ADDQ SI, R9 // and of src
	VBROADCASTI128 (AX), Y4   // rows
	VBROADCASTI128 16(AX), Y5 // columns
	VBROADCASTI128 32(AX), Y6 // offsets
	VBROADCASTI128 48(AX), Y7 // order
	ALL(0x0f0f0f0f, X8, Y8)
	ALL(0x2f2f2f2f, X9, Y9)   // "/"
	ALL(0x01400140, X10, Y10) // joins two sextets
	ALL(0x00011000, X11, Y11) // and two such pairs
	VPXOR Y12, Y12, Y12

next:
	LEAQ 32(SI), AX
	CMPQ AX, R9
	JHI  done
	LEAQ 32(DI), AX
	CMPQ AX, R8
	JHI  done

	VMOVDQU   (SI), Y0
	VPSRLW    $4, Y0, Y1
	VPAND     Y8, Y1, Y1
	VPSHUFB   Y0, Y4, Y2
	VPSHUFB   Y1, Y5, Y3
	VPAND     Y3, Y2, Y2
	VPCMPEQB  Y12, Y2, Y2
	VPMOVMSKB Y2, BX // octets that are not plain

	VPCMPEQB     Y9, Y0, Y2
	VPADDB       Y2, Y1, Y1
	VPSHUFB      Y1, Y6, Y1
	VPADDB       Y1, Y0, Y0
	VPMADDUBSW   Y10, Y0, Y0
	VPMADDWD     Y11, Y0, Y0
	VPSHUFB      Y7, Y0, Y0
	VMOVDQU      X0, (DI)
	VEXTRACTI128 $1, Y0, 12(DI)

	TESTL BX, BX
	JNZ   fewer
	ADDQ  $32, SI
	ADDQ  $24, DI
	JMP   next

fewer:
	BSFL BX, BX
	SHRL $2, BX // whole groups before it
	LEAQ (SI)(BX*4), SI
	LEAQ (BX)(BX*2), BX
	ADDQ BX, DI
	CMPW (SI), $0x0a0d
	JNE  done
	ADDQ $2, SI
	JMP  next

done:
	SUBQ src_base+24(FP), SI
	SUBQ dst_base+0(FP), DI
	MOVQ SI, read+56(FP)
	MOVQ DI, wrote+64(FP)
	VZEROUPPER
	RET
