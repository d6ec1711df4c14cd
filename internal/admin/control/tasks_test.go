package control

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnansweredNoteNamesTenAndCountsTheRest(t *testing.T) {
	for workers, want := range map[int]string{1: "from w1:", 10: "w9, w10:", 11: "w9, w10 and 1 more:", 600: "w9, w10 and 590 more:"} {
		var list TaskList
		for i := range workers {
			list.Unanswered = append(list.Unanswered, fmt.Sprint("w", i+1))
		}
		if got := UnansweredNote(list); !strings.Contains(got, want) {
			t.Errorf("%d workers: got %q, want %q in it", workers, got, want)
		}
	}
}
