package text

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestPrintableEscapesOnlyUnprintableCharacters(t *testing.T) {
	readable := []string{"order", "注文\u3000処理", "не\u00a0удалось", "فایل", "שגיאה", "त्रुटि", "오류", "👩"}
	unprintable := [][2]string{
		{"\n", `\n`}, {"\t", `\t`}, {"\x1b[2J", `\x1b[2J`}, {"\u009b", `\u009b`}, {"\x9b", `\x9b`},
		{"\u202e", `\u202e`}, {"\u2066", `\u2066`}, {"\u2028", `\u2028`}, {"\u200c", `\u200c`},
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var input, want string
		for range random.IntN(12) {
			word := strings.Repeat(readable[random.IntN(len(readable))], 1+random.IntN(20))
			input, want = input+word, want+word
			if random.IntN(5) == 0 {
				pair := unprintable[random.IntN(len(unprintable))]
				input, want = input+pair[0], want+pair[1]
			}
		}
		if want != input {
			want = `"` + want + `"`
		}
		if got := Printable(input); got != want {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
}
