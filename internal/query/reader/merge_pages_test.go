package reader

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Two hosts that serve /var/log/app.log give different records the same run and seq. Here one file stands in for both.
func TestSamePathOnTwoPages(t *testing.T) {
	for name, c := range map[string]struct {
		kind string
		req  Request
		want []int
	}{
		"by time":      {"file", Request{}, []int{1, 1, 2, 2, 3, 3}},
		"unordered":    {"file", Request{ReadOptions: ReadOptions{Unordered: true}}, []int{1, 2, 3, 1, 2, 3}},
		"last":         {"file", Request{Selection: Selection{Last: 3}}, []int{2, 3, 3}},
		"with context": {"file", lastErrorsRequest(2, 1), []int{-2, -2, 3, 3}},
		"our own log":  {"dir", Request{}, []int{1, 2, 3}},
	} {
		t.Run(name, func(t *testing.T) {
			path := numberedLog{errors: []int{3}}.write(t, c.kind, upTo(1, 3))
			first, second := servePaths(t, path), servePaths(t, path)
			log, err := Open(first, second, first)
			testutil.Must(t, err)
			var got []int
			testutil.Must(t, log.Read(t.Context(), c.req, collectNumbers(&got)))
			if !slices.Equal(got, c.want) {
				t.Errorf("got records %v, want %v", got, c.want)
			}
		})
	}
}

func TestSamePathOnTwoPagesBehindAThird(t *testing.T) {
	path := numberedLog{}.write(t, "file", upTo(1, 2))
	log := testutil.Value(Open(servePaths(t, servePaths(t, path), servePaths(t, path))))
	var got []int
	testutil.Must(t, log.Read(t.Context(), Request{}, collectNumbers(&got)))
	if want := []int{1, 1, 2, 2}; !slices.Equal(got, want) {
		t.Errorf("got records %v, want %v", got, want)
	}
}
