#include "go_asm.h"
#include "textflag.h"

// LOAD sets a register to the address that probe n reads, and two vectors to its mask and value.
#define LOAD(n, base, masks, values) \
	MOVL (n*probe__size+probe_offset)(BX), base; \
	ADDQ SI, base; \
	VPBROADCASTB (n*probe__size+probe_mask)(BX), masks; \
	VPBROADCASTB (n*probe__size+probe_value)(BX), values

// TEST32 tests the 32 start offsets from AX+at, and marks in out those at which all probes match.
#define TEST32(at, out) \
	VPAND at(R8)(AX*1), Y0, out; \
	VPAND at(R9)(AX*1), Y2, Y8; \
	VPAND at(R10)(AX*1), Y4, Y9; \
	VPCMPEQB Y1, out, out; \
	VPCMPEQB Y3, Y8, Y8; \
	VPCMPEQB Y5, Y9, Y9; \
	VPAND Y8, out, out; \
	VPAND Y9, out, out

// MARKS sets DX to a bit for each byte of two vectors, and sets the flags from DX.
#define MARKS(low, high) \
	VPMOVMSKB low, DX; \
	VPMOVMSKB high, R11; \
	SHLQ $32, R11; \
	ORQ R11, DX

// func indexProbesAVX2(starts []byte, probes *[3]probe) (at int, hit bool)
TEXT ·indexProbesAVX2(SB), NOSPLIT, $0-41
	MOVQ starts_base+0(FP), SI
	MOVQ starts_len+8(FP), CX
	MOVQ probes+24(FP), BX
	LOAD(0, R8, Y0, Y1)
	LOAD(1, R9, Y2, Y3)
	LOAD(2, R10, Y4, Y5)
	ANDQ $-const_stride, CX
	XORQ AX, AX
	MOVB $0, hit+40(FP)
	PCALIGN $32

next:
	CMPQ AX, CX
	JGE done
	TEST32(0, Y6)
	TEST32(32, Y7)
	ADDQ $const_stride, AX
	VPOR Y6, Y7, Y8
	VPMOVMSKB Y8, DX
	TESTL DX, DX
	JZ next

	MARKS(Y6, Y7)
	TZCNTQ DX, DX
	LEAQ -const_stride(AX)(DX*1), AX
	MOVB $1, hit+40(FP)

done:
	VZEROUPPER
	MOVQ AX, at+32(FP)
	RET

// func newlinesAVX2(dst []int32, text []byte, from int) (n int, escapes bool)
TEXT ·newlinesAVX2(SB), NOSPLIT, $0-65
	MOVQ dst_base+0(FP), DI
	MOVQ text_base+24(FP), SI
	MOVQ text_len+32(FP), CX
	MOVQ from+48(FP), AX
	MOVL $'\n', DX
	VMOVD DX, X0
	VPBROADCASTB X0, Y0
	MOVL $'\\', DX
	VMOVD DX, X3
	VPBROADCASTB X3, Y3
	VPXOR Y4, Y4, Y4
	XORQ BX, BX
	PCALIGN $32

next:
	VMOVDQU (SI)(AX*1), Y5
	VMOVDQU 32(SI)(AX*1), Y6
	VPCMPEQB Y5, Y0, Y1
	VPCMPEQB Y6, Y0, Y2
	VPCMPEQB Y5, Y3, Y5
	VPCMPEQB Y6, Y3, Y6
	VPOR Y5, Y6, Y5
	VPOR Y5, Y4, Y4
	MARKS(Y1, Y2)

	// Store the first offset unconditionally, and count it only if there is a newline. A branch would be mispredicted
	// once for each line.
more:
	TZCNTQ DX, R8
	ADDL AX, R8
	MOVL R8, (DI)(BX*4)
	CMPQ DX, $1
	SBBQ $-1, BX
	BLSRQ DX, DX
	JNZ more

	ADDQ $const_stride, AX
	CMPQ AX, CX
	JLT next

	VPTEST Y4, Y4
	SETNE escapes+64(FP)
	VZEROUPPER
	MOVQ BX, n+56(FP)
	RET
