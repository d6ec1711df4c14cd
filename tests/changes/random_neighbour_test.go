//go:build unix

package changes

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A neighbour is a second user of the first log directory, who compresses, unpacks and copies its files, removes
// temporary ones, and keeps other logs there. Names are relative to the directory, since it may move.
type neighbour struct {
	w       *world
	random  *rand.Rand        // its own, since the number of draws depends on the files that it finds
	owned   map[string]string // the content of each of its files
	running []*compressor

	stopCleaner func()
}

func newNeighbour(w *world, seed uint64) *neighbour {
	return &neighbour{w: w, random: rand.New(rand.NewPCG(seed, 30)), owned: map[string]string{}, stopCleaner: func() {}}
}

// expiringHandlers have patterns that match the neighbour's files.
var expiringHandlers = []string{
	"json://DIR/recent/{app}/all.jsonl?rotate=100KiB&max_age=30d&compress=gzip",
	"file://DIR/recent/{worker}.log?rotate=100KiB&max_age=30d",
}

// emptyFile belongs to a handler that accepts no record.
const emptyFile = "panics.log"

// formerFile returns the name of a file that has a handler only at the given start.
func formerFile(start int) string { return fmt.Sprintf("only-start%d.log", start) }

// neighbourHandlers returns the handlers that a start adds for the neighbour. The model does not cover their files.
func neighbourHandlers(start int) []string {
	return append(slices.Clone(expiringHandlers),
		"file://DIR/"+emptyFile+"?level=panic", "file://DIR/"+formerFile(start)+"?level=warn")
}

func (n *neighbour) path(name string) string { return filepath.Join(n.w.dir, name) }

// logFiles lists logbraid's log files whose names begin with prefix.
func (n *neighbour) logFiles(prefix string) (names []string) {
	_ = fs.WalkDir(os.DirFS(n.w.dir), ".", func(name string, d fs.DirEntry, err error) error {
		_, isOwned := n.owned[name]
		if err != nil || isOwned || strings.Contains("/"+name, "/.") {
			return nil
		}
		if d.Type().IsRegular() && strings.HasPrefix(name, prefix) && !strings.Contains(name, ".damaged-") {
			names = append(names, name)
		}
		return nil
	})
	return names
}

// appendTo adds text to a file, which is the neighbour's from then on, and old enough for max_age.
func (n *neighbour) appendTo(name, text string) {
	before, _ := os.ReadFile(n.path(name)) // it may be new
	n.owned[name] = string(before) + text
	testutil.Must(n.w.t, os.MkdirAll(filepath.Dir(n.path(name)), 0o755))
	testutil.WriteFile(n.w.t, n.path(name), n.owned[name])
	n.backdate(name)
}

func (n *neighbour) backdate(name string) {
	testutil.Must(n.w.t, os.Chtimes(n.path(name), time.Time{}, time.Now().AddDate(0, 0, -40)))
}

// actBetweenStarts is called while no collector runs.
func (n *neighbour) actBetweenStarts() {
	n.w.t.Helper()
	n.stopCleaner()
	n.checkOwnFiles()
	n.finishTools()
	starts := len(n.w.history.first)
	for _, act := range []func(starts int){n.saveEvidence, n.writeOwnLogs, n.takeOverFormerFile, n.reuseInode} {
		if n.random.IntN(3) == 0 {
			act(starts)
		}
	}
	n.runTools()
	if n.random.IntN(2) == 0 {
		n.startCleaner()
	}
}

// saveEvidence copies the directory of an app.
func (n *neighbour) saveEvidence(starts int) {
	dir := "recent/" + testutil.OneOf(n.random, apps...)
	for _, name := range n.logFiles(dir + "/") {
		n.appendTo(fmt.Sprintf("%s-incident%d/%s", dir, starts, filepath.Base(name)), testutil.ReadFile(n.w.t, n.path(name)))
	}
}

// writeOwnLogs rotates by month, so its names look like logbraid's.
func (n *neighbour) writeOwnLogs(starts int) {
	for _, suffix := range []string{"", fmt.Sprintf(".2026%02d", starts)} {
		n.appendTo("recent/billing.log"+suffix, "2026-10-01 12:00:00 INFO invoice sent\n")
		n.appendTo("recent/billing/all.jsonl"+suffix, `{"level":"info","msg":"invoice sent","app":"billing"}`+"\n")
	}
}

// takeOverFormerFile writes to a file whose handler was dropped at the last start.
func (n *neighbour) takeOverFormerFile(starts int) {
	n.appendTo(formerFile(starts-1), "a line of another program\nand half of the ne")
}

// reuseInode has the effect of "find -empty -delete", followed by a new file that gets the freed inode.
func (n *neighbour) reuseInode(starts int) {
	if info, err := os.Stat(n.path(emptyFile)); err != nil || info.Size() > 0 {
		return
	}
	note := fmt.Sprintf("note%d.txt", starts)
	testutil.Must(n.w.t, os.Rename(n.path(emptyFile), n.path(note)))
	n.appendTo(note, "call the vendor\n")
}

func (n *neighbour) checkOwnFiles() {
	n.w.t.Helper()
	for name, want := range n.owned {
		if got, err := os.ReadFile(n.path(name)); err != nil || string(got) != want {
			n.w.t.Fatalf("the neighbour's %s has %d bytes (error: %v), want its %d bytes unchanged", name, len(got), err, len(want))
		}
	}
}

// checkExpiry backdates the files of expiringHandlers. One more start must delete them, and none of the neighbour's.
func (n *neighbour) checkExpiry(startAndStop func()) {
	n.w.t.Helper()
	for _, name := range n.logFiles("recent/") {
		n.backdate(name)
	}
	n.w.handlers = []string{"json://DIR/app.jsonl", "file://DIR/app.log"} // a lone one would get no neighbourHandlers
	startAndStop()
	n.checkOwnFiles()
	for _, name := range n.logFiles("recent/") {
		info := testutil.Value(os.Stat(n.path(name)))
		// After a lost journal, only a whole line shows whose a file is.
		hasLine := strings.Contains(testutil.ReadFile(n.w.t, n.path(name)), "\n")
		if hasLine && time.Since(info.ModTime()) > 30*24*time.Hour {
			n.w.t.Errorf("%s has expired, but was not deleted", name)
		}
	}
}
