package encode

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestClippingKeepsLittleAndChangesNoBody(t *testing.T) {
	const max = 2048
	pieces := []string{"plain ", "\n", `"`, "größe", "🙂", "\x80\x80\x80\x80", "\xf0\x9f", "\u2028"}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var text strings.Builder
		for range random.IntN(5000) {
			text.WriteString(pieces[random.IntN(len(pieces))])
		}
		var whole, clipped Line
		clipped.WillTruncateTo(max)
		for _, l := range []*Line{&whole, &clipped} {
			l.Start(time.Unix(1e9, 0), record.Info, "", text.String())
			l.Str("text", text.String())
			l.AnyAsText("raw", []byte(text.String()))
			l.OpenGroup("group")
			l.Any("raw", []byte(text.String()))
		}
		if len(clipped.buf) > 16*max {
			t.Fatalf("seed %d: the line holds %d bytes, want at most %d", seed, len(clipped.buf), 16*max)
		}
		if got, want := clipped.Finish(max), whole.Finish(max); !bytes.Equal(got, want) {
			t.Fatalf("seed %d: got\n%s\nwant\n%s", seed, got, want)
		}
	}
}
