//go:build unix

package output

import (
	"os"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestHungUpWhenThePipeHasNoReader(t *testing.T) {
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	defer w.Close()
	go r.Close()
	if !WaitHangUp(w) {
		t.Error("the hang-up was not noticed")
	}
}
