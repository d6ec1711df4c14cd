package encode

import "testing"

func TestGoroutineDumpWithLabels(t *testing.T) {
	for head, want := range map[string]bool{
		"goroutine 7 [running]:": true, "goroutine 7 [running] {job: a}:": true, `goroutine 7 [running] {"a b": "[}", c: d}:`: true,
		"goroutine 7 [running] said:": false,
	} {
		if isGoroutineDump([]byte(head+"\nmain.main()\n\t/src/main.go:3 +0x1d\n")) != want {
			t.Errorf("%s: want %v", head, want)
		}
	}
}
