package groups

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestErrorInObjectOrGroupSeparatesGroups(t *testing.T) {
	for key, member := range map[string]string{"fields.error": "message", "err": "err", "error": "msg", "trace": "error"} {
		set := NewSet(record.Warn)
		for i, cause := range []string{"connection refused", "permission denied", "connection refused"} {
			failure := line(1, uint64(i+1), record.Error, "a", "save failed", nil)
			set.Add(withField(failure, key, map[string]any{member: cause, "order": i}))
		}
		var got []string
		for _, group := range set.All() {
			got = append(got, group.Text)
		}
		slices.Sort(got)
		if want := []string{"save failed: connection refused", "save failed: permission denied"}; !slices.Equal(got, want) {
			t.Errorf("%s.%s: got %q, want %q", key, member, got, want)
		}
	}
}
