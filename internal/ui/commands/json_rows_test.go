package commands

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestStreamedJSONEqualsWholeJSON(t *testing.T) {
	row := map[string]any{"name": "<\u202e\n  \"runs\": []", "runs": []int{}}
	object := func(rows []any) any { return map[string]any{"before": row, "runs": rows, "then": 1} }
	for _, count := range []int{0, 1, 64, 65, 200} {
		rows := slices.Repeat([]any{row}, count)
		var got, want strings.Builder
		testutil.Must(t, errors.Join(
			writeJSONWithRows(&got, object([]any{}), "runs", slices.Values(rows)), writeJSONRows(&got, slices.Values(rows)),
			cli.WriteJSON(&want, object(rows)), cli.WriteJSON(&want, rows)))
		if got.String() != want.String() {
			t.Errorf("%d rows:\n got %s\nwant %s", count, &got, &want)
		}
	}
}
