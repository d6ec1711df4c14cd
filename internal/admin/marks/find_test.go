package marks

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

func TestFind(t *testing.T) {
	merged, alice := groupOf(logins(names)...), groupOf(login("alice"))
	retry, failure := line("warn", "charge failed", traceback), line("error", "charge failed", traceback)
	fatal := groupOf(line("fatal", "charge failed", traceback))
	for _, c := range []struct {
		name       string
		log        [][]byte
		saved      *groups.Group
		id         string
		want       *groups.Group
		wantLevels []record.Level
	}{
		{"in the log", logins(names[:3]), nil, alice.ID, alice, alice.Levels()},
		{"merged since", logins(names), nil, alice.ID, merged, merged.Levels()},
		{"only the alerter has it", logins(names[1:2]), alice, alice.ID, alice, alice.Levels()},
		{"only the alerter has merged it", logins(names[:2]), merged, alice.ID, merged, merged.Levels()},
		{"only the alerter has a level", [][]byte{failure}, fatal, fatal.ID, fatal, []record.Level{record.Error, record.Fatal}},
		{"the log has only warnings left", [][]byte{retry}, fatal, fatal.ID, fatal, []record.Level{record.Warn}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := newLog(t, c.log...)
			if c.saved != nil {
				state := map[string]any{"version": 2, "groups": []groups.Group{c.saved.Snapshot()}}
				must(t, statefile.SaveJSON(layout.StatePath(dir, layout.AlertsFile), state, statefile.ModePrivate))
			}
			g, err := Find(t.Context(), []string{dir}, c.id)
			must(t, err)
			if g.ID != c.want.ID || !slices.Equal(g.Levels(), c.wantLevels) {
				t.Errorf("found %s at %v, want %s at %v", g.ID, g.Levels(), c.want.ID, c.wantLevels)
			}
		})
	}
}

func TestFindRefusesUnknownAndAmbiguousIDs(t *testing.T) {
	first, second := line("error", "label of cart label is stale", ""), line("error", "tax of invoice tax is lost", "")
	id := groupOf(first).ID
	if other := groupOf(second).ID; other != id {
		t.Fatalf("the IDs %s and %s do not collide", id, other)
	}
	dir := newLog(t, first, second)
	for id, want := range map[string]string{id: "is ambiguous", "000000": "no group 000000"} {
		if _, err := Find(t.Context(), []string{dir}, id); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("Find(%s): %v, want %q", id, err, want)
		}
	}
}
