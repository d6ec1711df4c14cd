package backoff

import (
	"testing"
	"time"
)

func TestBackoff(t *testing.T) {
	plain := Backoff{First: time.Second, Max: 5 * time.Second}
	jittered := plain
	for range 2 {
		for _, want := range []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 5 * time.Second, 5 * time.Second} {
			if got := plain.Next(); got != want {
				t.Errorf("pause %v, want %v", got, want)
			}
			if got := jittered.Jittered(); got < want || got > want*3/2 {
				t.Errorf("jittered pause %v, want %v and up to half of it", got, want)
			}
		}
		plain.Reset()
		jittered.Reset()
	}
}
