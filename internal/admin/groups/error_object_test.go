package groups

import (
	"encoding/json"
	"fmt"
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

func TestOnlyAStatusInErrorObjectSeparatesGroups(t *testing.T) {
	for member, want := range map[string]int{
		`"status":%d`:              2,
		`"statusCode":%d`:          2,
		`"response":{"status":%d}`: 2,
		`"rows":%d`:                1,
		`"ids":[%d]`:               1,
	} {
		for _, key := range []string{"error", "err", "fields.error"} {
			set := NewSet(record.Warn)
			for i, number := range []int{429, 401, 429} {
				object := fmt.Sprintf(`{"message":"request failed",`+member+`}`, number)
				set.Add(withField(line(1, uint64(i+1), record.Error, "a", "charge failed", nil), key, json.RawMessage(object)))
			}
			if got := len(set.All()); got != want {
				t.Errorf("%s with %s: got %d groups, want %d", key, member, got, want)
			}
		}
	}
}
