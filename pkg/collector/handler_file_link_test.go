package collector

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLinkOutOfTheDirectoryStopsNoRecords(t *testing.T) {
	needs.Unix(t, "create symbolic links")
	for _, linked := range []string{"shop", "shop/all.jsonl"} {
		for _, when := range []string{"before its first record", "while running", "between starts"} {
			t.Run(linked+" "+when, func(t *testing.T) {
				dir := t.TempDir()
				entrance := filepath.Join(t.TempDir(), "entrance") // a link that leads in is followed
				testutil.Must(t, os.Symlink(dir, entrance))
				open := func() *rig { return newRig(t, dir, "json://DIR/app.jsonl", "json://"+entrance+"/{app}/all.jsonl") }
				testutil.Must(t, os.Mkdir(filepath.Join(dir, "shop"), 0o700))
				testutil.Must(t, os.WriteFile(filepath.Join(dir, "shop/all.jsonl"), nil, 0o600))
				r := open()
				p := newPublisher("shop", "w1")
				p.log(2, record.Info, "l", "a")
				wantOutside, wantFallback := "", p.text(1, 2)
				if when != "before its first record" {
					wantOutside, wantFallback = p.text(1), p.text(2)
					r.enqueue(p, 1, 1)
					r.commitNext()
				}
				if when == "between starts" {
					r.close()
				}
				outside := filepath.Join(t.TempDir(), "moved")
				testutil.Must(t, os.Rename(filepath.Join(dir, linked), outside))
				testutil.Must(t, os.Symlink(outside, filepath.Join(dir, linked)))
				if when == "between starts" {
					r = open()
				}
				r.enqueue(p, 1, 2)
				r.commitNext()
				if when == "while running" { // the commit that finds the link fails
					r.enqueue(p, 1, 2)
					r.retryCommit()
				}
				testutil.Must(t, r.dir.MaintainAll())
				for name, want := range map[string]string{
					"app.jsonl": p.text(1, 2), "%other/all.jsonl": wantFallback, "shop/all.jsonl": wantOutside,
				} {
					if got := linesOfRun(r.read(name), p.id.Run); got != want {
						t.Errorf("%s has %q, want %q; stall: %s", name, got, want, r.stats().Stalled)
					}
				}
			})
		}
	}
}
