package recordtext

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// FuzzPlainText checks that the fast path, where it applies, gives the same output as the general one.
func FuzzPlainText(f *testing.F) {
	const usual = `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"Rows loaded","n":-1.5,"a":"b","c":"d e","ok":true,"app":"x","worker":"w","run":"r","seq":7}`
	failed := strings.Replace(usual, `"ok":true`, `"q":"a\n\"é\"","r":{"s":[1,"é"]},"error":"no disk","caller":"a/b.go:7"`, 1)
	var plain textFormat
	for _, line := range []string{usual, failed} {
		if _, ok := plain.appendFast(nil, []byte(line)); !ok {
			f.Fatalf("%s takes the general way", line)
		}
	}
	for _, text := range []string{"", `"`, `\`, `\n`, " ", "=", ",", "\x7f", "é", "[1]", "error", `,"stack":1,`} {
		f.Add(usual, text)
		f.Add(failed, text)
	}
	for _, field := range []string{`,"error":1,`, `,"caller":1,`, `,"x":1,`} {
		f.Add(failed, field)
	}
	f.Fuzz(func(t *testing.T, line, text string) {
		for i := range min(len(line), 300) {
			changed := []byte(line[:i] + text + line[i+1:])
			if got, ok := plain.appendFast(nil, changed); ok && !bytes.Equal(got, plain.appendSlow(nil, changed)) {
				t.Fatalf("%s\n got %swant %s", changed, got, plain.appendSlow(nil, changed))
			}
		}
	})
}

func TestCopiedValueEqualsDecodedValue(t *testing.T) {
	pieces := []string{
		"a", "abcdefghijk", " ", "=", `\"`, `\\`, `\n`, `\t`, `\/`, `\b`, `\u0041`, `\u001b`, "\x7f", "é", "\u0301", "\u0301\u0301\u0301", "\u200b",
		"\u202e", "\u0085", "\ufffd", "\U000e0041",
	}
	for seed := range uint64(5000) {
		random := rand.New(rand.NewPCG(seed, 1))
		text := `"`
		for range random.IntN(8) {
			text += pieces[random.IntN(len(pieces))]
		}
		text += `"`
		var decoded string
		if err := json.Unmarshal([]byte(text), &decoded); err != nil {
			t.Fatal(err)
		}
		list := "[1, " + text + "]"
		compact := `{"k":[1,` + text + "]}"
		for value, want := range map[string][]byte{
			compact: appendEscaped(nil, jsonline.AppendCompact(nil, []byte(compact)), false),
			text:    appendMaybeQuoted(nil, []byte(decoded)),
			list:    appendEscaped(nil, jsonline.AppendCompact(nil, []byte(list)), false),
		} {
			if got := appendValue(nil, []byte(value)); !bytes.Equal(got, want) {
				t.Fatalf("seed %d: %+q is shown as %+q, want %+q", seed, value, got, want)
			}
		}
	}
}

func TestAnyScriptTakesTheFastPath(t *testing.T) {
	var plain textFormat
	for _, msg := range []string{"Заказ №7 готов", "订单123已加载，耗时12ms", "größer als 7", "आदेश मिला", "คำสั่งซื้อ", "طَلَب جديد"} {
		line := []byte(`{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"` + msg +
			`","app":"x","worker":"w","run":"r","seq":7}`)
		if got, ok := plain.appendFast(nil, line); !ok || !bytes.HasSuffix(got, []byte("] "+msg+"\n")) {
			t.Errorf("%s: got %q and %t from the fast path", msg, got, ok)
		}
	}
}

func TestEscapesBesideOtherScripts(t *testing.T) {
	for text, want := range map[string]string{
		"да\u202eнет\u0085\x1b":                       `да\u202eнет\u0085\x1b`,
		"я\xffя\ufffd\u00a0\ue000\U000e0041":          `я\xffя` + "\ufffd\u00a0\ue000" + `\U000e0041`,
		"e" + strings.Repeat("\u0301", 6) + "я\u0301": "e" + strings.Repeat("\u0301", 4) + `\u0301\u0301` + "я\u0301",
		"\n" + strings.Repeat("\u0301", 5):            `\n` + strings.Repeat("\u0301", 4) + `\u0301`,
	} {
		if got := string(appendEscaped(nil, []byte(text), false)); got != want {
			t.Errorf("%+q: got %+q, want %+q", text, got, want)
		}
	}
}
