//go:build integration

package llmtest

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
)

// randomModel returns a GGUF file of a Llama with one layer and a token for each byte. The weights
// are the same at each call. They are positive, and smallest for tokens other than visible ASCII.
// So at temperature 0 the model writes valid text, and does not fill JSON with white space.
func randomModel() []byte {
	const width = 32                                                         // numbers in a row of weights
	const u32, i32, f32, str, array uint32 = 4, 5, 6, 8, 9                   // GGUF's types of values
	tokens, kinds := []any{"<unk>", "<s>", "</s>", "▁"}, []int32{2, 3, 3, 1} // unknown, control, normal
	for b := range 256 {
		tokens, kinds = append(tokens, fmt.Sprintf("<0x%02X>", b)), append(kinds, 6) // byte
	}
	keys := [][]any{
		{"general.architecture", str, "llama"},
		{"llama.context_length", u32, uint32(realContext)},
		{"llama.block_count", u32, uint32(1)},
		{"llama.embedding_length", u32, uint32(width)},
		{"llama.feed_forward_length", u32, uint32(width)},
		{"llama.attention.head_count", u32, uint32(1)},
		{"llama.attention.layer_norm_rms_epsilon", f32, float32(1e-5)},
		{"tokenizer.ggml.model", str, "llama"},
		append([]any{"tokenizer.ggml.tokens", array, str, uint64(len(tokens))}, tokens...),
		{"tokenizer.ggml.token_type", array, i32, uint64(len(kinds)), kinds},
	}
	tensors := []struct {
		name string
		rows int
	}{
		{"token_embd", len(tokens)}, {"output_norm", 1}, {"blk.0.attn_norm", 1}, {"blk.0.ffn_norm", 1},
		{"blk.0.attn_q", width}, {"blk.0.attn_k", width}, {"blk.0.attn_v", width}, {"blk.0.attn_output", width},
		{"blk.0.ffn_gate", width}, {"blk.0.ffn_up", width}, {"blk.0.ffn_down", width},
	}

	file := appendGGUF([]byte("GGUF"), uint32(3), uint64(len(tensors)), uint64(len(keys)))
	file = appendGGUF(file, slices.Concat(keys...)...)
	var weights []float32
	random := rand.New(rand.NewPCG(1, 1))
	for _, tensor := range tensors {
		// Two dimensions, the type float32, and the offset among the weights.
		file = appendGGUF(file, tensor.name+".weight", uint32(2), uint64(width), uint64(tensor.rows), uint32(0), uint64(4*len(weights)))
		for range width * tensor.rows {
			weights = append(weights, random.Float32())
		}
	}
	for i := range width * len(tokens) {
		if b := i/width - 4; b <= ' ' || b > '~' {
			weights[i] /= 10
		}
	}
	return appendGGUF(file, make([]byte, -len(file)&31), weights) // they begin at a multiple of 32 bytes
}

// appendGGUF appends strings with their lengths, and numbers and slices of numbers as they are.
func appendGGUF(file []byte, values ...any) []byte {
	for _, value := range values {
		if s, is := value.(string); is {
			file, value = appendGGUF(file, uint64(len(s))), []byte(s)
		}
		file, _ = binary.Append(file, binary.LittleEndian, value) // it fails only for other types
	}
	return file
}
