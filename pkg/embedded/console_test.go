package embedded

import (
	"io"
	"log/slog"
	"regexp"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestSharingJobAppliesItsConsoleOptions(t *testing.T) {
	needs.Sockets(t)
	dir := t.TempDir()
	share := func(console io.Writer) *Master {
		m, err := Start(t.Context(), Config{
			Dir: dir, Share: true, FSync: "never", NoEnvWarning: true, ConsoleErr: console, ConsoleOut: io.Discard,
			Handlers: []string{
				"json://" + dir + "/app.jsonl",
				"console://stdout?filter=tenant=acme&worker=w1&layout={levelname}:+{msg}",
				"console://stderr?level=error&tz=Asia/Tokyo",
			},
		})
		testutil.Must(t, err)
		t.Cleanup(func() { _ = m.Close(t.Context()) })
		return m
	}
	var console testutil.Buffer
	share(io.Discard)
	p, err := share(&console).Publisher("w1")
	testutil.Must(t, err)
	log := p.Logger("db")
	log.Warn("first", slog.String("tenant", "acme"))
	log.Warn("neither", slog.String("tenant", "other"))
	log.Error("second")
	log.Error("both", slog.String("tenant", "acme"))
	want := regexp.MustCompile(`^WARNING: first\n\S+\+09:00 ERROR db\[w1\] second.*\nERROR: both\n$`)
	if !want.MatchString(console.String()) {
		t.Errorf("got:\n%swant %s", console.String(), want)
	}
}
