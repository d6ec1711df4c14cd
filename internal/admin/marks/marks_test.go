package marks

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

const traceback = `,"stack":"Traceback (most recent call last):\n  File \"/app/pay.py\", line 3, in charge\n    go()\nKeyError: 'a'"`

// Eight such names merge into one group.
var names = strings.Fields("alice bob carol dave erin frank grace heidi")

var lastSeq int

// line returns a record of the present time. extra are further fields, each after a comma.
func line(level, msg, extra string) []byte {
	lastSeq++
	return fmt.Appendf(nil, `{"time":%q,"level":%q,"logger":"pay","msg":%q%s,"app":"shop","worker":"w","run":"r","seq":%d}`,
		time.Now().UTC().Format(jsonline.TimeLayout), level, msg, extra, lastSeq)
}

func login(name string) []byte { return line("error", "login of "+name+" was refused", "") }

// groupOf returns the group of the last line.
func groupOf(lines ...[]byte) (g *groups.Group) {
	set := groups.NewSet(record.Warn)
	for _, l := range lines {
		g = set.Add(l)
	}
	return g
}

func logins(names []string) (lines [][]byte) {
	for _, name := range names {
		lines = append(lines, login(name))
	}
	return lines
}

// newLog returns a log directory with the lines.
func newLog(t *testing.T, lines ...[]byte) string {
	dir := t.TempDir()
	must(t, os.Mkdir(layout.StatePath(dir), 0o700))
	var text []byte
	for _, l := range lines {
		text = append(append(text, l...), '\n')
	}
	must(t, os.WriteFile(filepath.Join(dir, layout.DefaultLog), text, 0o600))
	return dir
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mute(t *testing.T, dir string, g *groups.Group, d time.Duration) {
	t.Helper()
	_, err := Mute(t.Context(), dir, g, time.Now().Add(d))
	must(t, err)
}

func resolve(t *testing.T, dir string, g *groups.Group) {
	t.Helper()
	_, err := Resolve(t.Context(), dir, g)
	must(t, err)
}

func statusOf(t *testing.T, dir string, g *groups.Group) Status {
	t.Helper()
	entries, err := Load(dir)
	must(t, err)
	return NewIndex(entries).Of(g)
}

func wantMark(t *testing.T, dir string, g *groups.Group, want string) {
	t.Helper()
	if got := statusOf(t, dir, g).Mark(g.Last, time.Now()).State; got != want {
		t.Errorf("%s is marked %q, want %q", g.Description(), got, want)
	}
}

// reloaded returns a group as the alerter has it after a restart.
func reloaded(t *testing.T, g groups.Group) (saved *groups.Group) {
	text, err := json.Marshal(g)
	must(t, err)
	must(t, json.Unmarshal(text, &saved))
	return saved
}

func TestMarksOfOneGroupOverTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := newLog(t)
		g := groupOf(login("alice"))
		wantMark(t, dir, g, "")

		mute(t, dir, g, 100*time.Hour)
		mute(t, dir, g, time.Hour)
		wantMark(t, dir, g, groups.Muted)
		wantMark(t, dir, groupOf(login("bob")), "")
		time.Sleep(time.Hour)
		wantMark(t, dir, g, "")
		if got := statusOf(t, dir, g).MutedUntil; !got.Equal(time.Now()) {
			t.Errorf("the mute ended at %v, want %v", got, time.Now())
		}

		mute(t, dir, g, time.Hour)
		resolve(t, dir, g)
		wantMark(t, dir, g, groups.Resolved)
		time.Sleep(time.Millisecond)
		g = groupOf(login("alice"))
		wantMark(t, dir, g, groups.Back)

		mute(t, dir, g, time.Hour)
		wantMark(t, dir, g, groups.Muted)
		time.Sleep(time.Hour)
		wantMark(t, dir, g, groups.Back)
	})
}

func TestMuteCoversOnlyTheLevelsThatTheGroupHad(t *testing.T) {
	at := func(levels string) *groups.Group {
		var lines [][]byte
		for level := range strings.FieldsSeq(levels) {
			lines = append(lines, line(level, "charge failed", traceback))
		}
		return reloaded(t, groupOf(lines...).Snapshot())
	}
	for _, c := range []struct{ muted, later, want string }{
		{"warn", "warn", groups.Muted},
		{"warn", "error", ""},
		{"warn", "warn error", ""},
		{"error", "warn", ""},
		{"error", "error fatal", ""},
		{"fatal", "fatal error", ""},
		{"error warn", "warn", groups.Muted},
		{"warn error", "error", groups.Muted},
		{"warn fatal", "error", ""},
	} {
		t.Run(c.muted+", then "+c.later, func(t *testing.T) {
			if at(c.muted).ID != at(c.later).ID {
				t.Fatal("the levels do not share an ID")
			}
			dir := newLog(t)
			mute(t, dir, at(c.muted), time.Hour)
			wantMark(t, dir, at(c.later), c.want)
		})
	}
}

func TestMergedGroupIsMutedOnlyIfAllItsPartsWere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := newLog(t)
		merged := reloaded(t, groupOf(logins(names)...).Snapshot())
		for i, name := range names[:7] {
			wantMark(t, dir, merged, "")
			mute(t, dir, groupOf(login(name)), time.Duration(10-i)*time.Hour)
		}
		if got, want := statusOf(t, dir, merged).MutedUntil, time.Now().Add(4*time.Hour); !got.Equal(want) {
			t.Errorf("muted until %v, want the earliest end, %v", got, want)
		}
		resolve(t, dir, groupOf(login("bob")))
		wantMark(t, dir, merged, groups.Resolved)
		wantMark(t, dir, groupOf(login("alice")), groups.Muted)
	})
}

// An alerter that began later, or a search of the last hour, has not seen enough names to merge them.
func TestMarkOfMergedGroupCoversItsParts(t *testing.T) {
	dir := newLog(t)
	merged, part := groupOf(logins(names)...), groupOf(login("ivan"))
	mute(t, dir, merged, time.Hour)
	wantMark(t, dir, part, groups.Muted)
	wantMark(t, dir, groupOf(line("error", "logout of ivan was refused", "")), "")
	resolve(t, dir, merged)
	wantMark(t, dir, part, groups.Resolved)
}

func TestMuteOutlivesTheTextAndHasNone(t *testing.T) {
	dir := newLog(t)
	g := groupOf(login("alice"))
	mute(t, dir, g, time.Hour)
	wantMark(t, dir, reloaded(t, g.Snapshot().WithoutTextBefore(time.Now().Add(time.Hour))), groups.Muted)
	if text, _ := os.ReadFile(layout.StatePath(dir, layout.MarksFile)); strings.Contains(string(text), "alice") {
		t.Errorf("the file has text from the log: %s", text)
	}
}

func TestOutageCannotBeMuted(t *testing.T) {
	outage := strings.Replace(string(line("warn", wire.MsgOutage, `,"error":"no servers"`)), "shop", layout.OwnApp, 1)
	if _, err := Mute(t.Context(), newLog(t), groupOf([]byte(outage)), Forever); err == nil {
		t.Error("an outage was muted")
	}
	mute(t, newLog(t), groupOf(line("warn", wire.MsgOutage, "")), time.Hour) // the same words from a program
}
