package reader

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestLastRecordsOfAGrowingLog(t *testing.T) {
	for _, around := range []int{0, 1} {
		l := newJobLog(t)
		for _, msg := range []string{"a", "b", "c"} {
			l.log(jobA, "w1", msg, "")
		}
		var got []string
		err := open(t, l.dir()).Read(t.Context(), Request{Last: 2, Around: around}, func(f Result) error {
			if !f.Match {
				return nil
			}
			if got == nil {
				l.log(jobA, "w1", "later", "")
			}
			r, err := record.Parse(f.Line)
			got = append(got, r.Msg)
			return err
		})
		if err != nil || !slices.Equal(got, []string{"b", "c"}) {
			t.Errorf("with %d records of context: %q, %v", around, got, err)
		}
	}
}
