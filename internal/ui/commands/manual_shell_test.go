//go:build unix

package commands

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// newManualShell returns a shell whose PATH has logbraid and any stubs that Write adds. /usr/bin comes next, so that Python
// finds the system's pandas.
func newManualShell(t *testing.T, answers map[string]string) *listing.Shell {
	dir := t.TempDir()
	testutil.Must(t, os.Symlink(harness.Program(t, "logbraid"), dir+"/logbraid"))
	return &listing.Shell{T: t, Dir: dir, Setup: "PATH=$PWD:/usr/bin:$PATH", Strict: true, Answers: answers}
}

// varyingText adds short times, tokens, ports and large numbers.
var varyingText = listing.Varying(`(\d{4}-)?\d\d-\d\d \d\d:\d\dZ`, `\b[A-Z2-7]{10,}\b`, `:\d+/`, `\d{9,}`)

func shellListings(t *testing.T, text string) []listing.Listing {
	t.Helper()
	return listing.Parse(t, "the page", text).In("sh", "console")
}

// cutSection returns a page without one of its sections, and that section.
func cutSection(t *testing.T, page, heading string) (rest, section string) {
	before, after, found := strings.Cut(page, "\n## "+heading+"\n")
	if !found {
		t.Fatal("no section ", heading)
	}
	section, after, _ = strings.Cut(after, "\n## ")
	return before + "\n## " + after, section
}

// sampleShell returns a shell with a copy of the sample logs.
func sampleShell(t *testing.T) *listing.Shell {
	sh := newManualShell(t, nil)
	for _, name := range []string{"docs/examples/questions/shop.log", "docs/examples/questions/access.log"} {
		sh.Write(name, repositoryFile(t, name))
	}
	return sh
}

// startJob starts a master of the app etl in the shell's log directory, and returns it with its worker w1.
func startJob(sh *listing.Shell) (*embedded.Master, *slog.Logger) {
	m, err := embedded.Start(sh.T.Context(), embedded.Config{Dir: sh.Dir + "/logs", App: "etl", Handlers: []string{"json://" + sh.Dir + "/logs/app.jsonl"}})
	testutil.Must(sh.T, err)
	sh.T.Cleanup(func() { m.Close(context.Background()) })
	w, err := m.Publisher("w1")
	testutil.Must(sh.T, err)
	return m, slog.New(w.SlogHandler())
}
