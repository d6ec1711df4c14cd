//go:build unix

package output

import (
	"os"
	"testing"
)

func TestHungUpWhenThePipeHasNoReader(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	go r.Close()
	if !WaitHangUp(w) {
		t.Error("the hang-up was not noticed")
	}
}
