package overview

import (
	"testing"

	"github.com/logbraid/logbraid/internal/query/reader"
)

func TestDeadJobDescriptionIncludesSignal(t *testing.T) {
	for signal, want := range map[string]string{"SIGSEGV": "died of SIGSEGV", "": "died without an end record"} {
		if got := describeEnding(reader.JobEnding{Status: reader.Died, Signal: signal}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
