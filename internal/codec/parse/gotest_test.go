package parse

import "testing"

func TestOutputOfGoTest(t *testing.T) {
	for text, want := range map[string]string{
		"=== RUN   TestA\n    a_test.go:7: 40 cases\n--- PASS: TestA (0.00s)\n": "info info ",
		"=== RUN   TestB\n    a_test.go:9: got 1\n--- FAIL: TestB (0.00s)\n":    "info error ",
		"--- FAIL: TestB (0.00s)\n    a_test.go:9: got 1\nFAIL\n":               "error error ",
		"--- SKIP: TestC (0.00s)\n    a_test.go:9: needs root\n":                "info ",
	} {
		var got string
		s := newStream(t, 1<<12)
		s.feed(text)
		s.sink.end()
		for _, r := range s.records {
			got += r.Level.String() + " "
		}
		if got != want {
			t.Errorf("%q: %s", text, got)
		}
	}
}
