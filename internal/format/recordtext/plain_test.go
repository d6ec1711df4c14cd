package recordtext

import (
	"bytes"
	"testing"
)

// FuzzPlainText checks that the fast path, where it applies, gives the same output as the general one.
func FuzzPlainText(f *testing.F) {
	const usual = `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"Rows loaded","n":-1.5,"a":"b","c":"d e","ok":true,"app":"x","worker":"w","run":"r","seq":7}`
	var plain textFormat
	if _, ok := plain.appendFast(nil, []byte(usual)); !ok {
		f.Fatal("the usual record takes the general way")
	}
	for _, text := range []string{"", `"`, `\`, `\n`, " ", "=", ",", "\x7f", "é", "[1]", "error", `,"stack":1,`} {
		f.Add(usual, text)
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
