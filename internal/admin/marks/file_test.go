package marks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// The hashes are part of the format: with others, an upgrade would end all mutes.
func TestVersion1StillMutes(t *testing.T) {
	dir := newLog(t)
	text, err := os.ReadFile("testdata/v1.json")
	must(t, err)
	must(t, os.WriteFile(layout.StatePath(dir, layout.MarksFile), text, 0o600))
	wantMark(t, dir, groupOf(login("ivan")), groups.Muted)
	wantMark(t, dir, groupOf(line("error", "charge failed", traceback)), groups.Muted)
}

func TestDamagedFileMutesNothingUntilItIsReplaced(t *testing.T) {
	for name, damage := range map[string]func(text []byte) []byte{
		"empty":      func([]byte) []byte { return nil },
		"cut":        func(text []byte) []byte { return text[:len(text)-3] },
		"no version": func([]byte) []byte { return []byte("{}") },
		"bad entry":  func(text []byte) []byte { return append(text[:len(text)-3], `,{"at":7}]}`...) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := newLog(t)
			g := groupOf(login("alice"))
			w := NewWatcher(dir)
			refresh := func(wantChanged, wantMuted bool, wantErr error) {
				t.Helper()
				changed, err := w.Refresh()
				if muted := w.Of(g).IsMuted(time.Now()); changed != wantChanged || muted != wantMuted || !errors.Is(err, wantErr) {
					t.Errorf("changed, muted, error = %v, %v, %v; want %v, %v, %v", changed, muted, err, wantChanged, wantMuted, wantErr)
				}
			}
			refresh(true, false, nil)
			mute(t, dir, g, time.Hour)
			refresh(true, true, nil)
			refresh(false, true, nil)

			path := layout.StatePath(dir, layout.MarksFile)
			text, _ := os.ReadFile(path)
			must(t, os.WriteFile(path, damage(text), 0o600))
			refresh(true, false, statefile.ErrDamaged)
			refresh(false, false, statefile.ErrDamaged)

			if replaced, err := Mute(t.Context(), dir, g, Forever); replaced == nil || err != nil {
				t.Errorf("Mute = %v, %v; want the damage and no error", replaced, err)
			}
			refresh(true, true, nil)
		})
	}
}

func TestNewerFileIsKept(t *testing.T) {
	dir := newLog(t)
	must(t, os.WriteFile(layout.StatePath(dir, layout.MarksFile), []byte(`{"version":2}`), 0o600))
	_, err := Resolve(t.Context(), dir, groupOf(login("alice")))
	if _, loadErr := Load(dir); !errors.Is(err, statefile.ErrNewer) || !errors.Is(loadErr, statefile.ErrNewer) {
		t.Errorf("Resolve: %v; Load: %v; want ErrNewer from both", err, loadErr)
	}
}

func TestConcurrentChangesAllCount(t *testing.T) {
	dir := newLog(t)
	var wg sync.WaitGroup
	for _, name := range names {
		g := groupOf(login(name))
		wg.Go(func() {
			if _, err := Mute(t.Context(), dir, g, Forever); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	for _, name := range names {
		wantMark(t, dir, groupOf(login(name)), groups.Muted)
	}
}

func TestStoppedCommandDoesNotBlockOthersForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := newLog(t)
		held, err := lock(t.Context(), dir)
		must(t, err)
		defer held.Close()
		if _, err := Resolve(t.Context(), dir, groupOf(login("alice"))); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
	})
}

func TestLinkedLockKeepsItsMode(t *testing.T) {
	dir := newLog(t)
	target := filepath.Join(dir, layout.DefaultLog)
	if err := os.Symlink(target, layout.StatePath(dir, layout.MarksLockFile)); err != nil {
		t.Skipf("on Windows a test cannot always create a link: %v", err)
	}
	before, _ := os.Stat(target)
	resolve(t, dir, groupOf(login("alice")))
	if after, _ := os.Stat(target); after.Mode() != before.Mode() {
		t.Errorf("the link's target has the mode %v, want %v", after.Mode(), before.Mode())
	}
}

func TestFullFileDropsNoMute(t *testing.T) {
	now := time.Now()
	entry := func(n int, until time.Time) Entry {
		return Entry{ID: fmt.Sprint(n), Group: groups.Identity{Kind: fmt.Sprint(n)}, At: now, Until: until}
	}
	var entries []Entry
	for n := range maxEntries - 2 {
		entries = append(entries, entry(n, Forever))
	}
	entries = append(entries, entry(-1, time.Time{}), entry(-2, now))
	for n := range 2 {
		var err error
		entries, err = withEntry(entries, entry(maxEntries+n, Forever))
		if err != nil || len(entries) != maxEntries || entries[0].ID != "0" {
			t.Fatalf("got %d entries and %v, want %d that begin with the oldest mute", len(entries), err, maxEntries)
		}
	}
	if _, err := withEntry(entries, entry(-3, Forever)); err == nil {
		t.Error("a mute beyond the limit was accepted")
	}
	if _, err := withEntry(entries, entry(0, time.Time{})); err != nil {
		t.Errorf("cannot resolve a muted group at the limit: %v", err)
	}
}
