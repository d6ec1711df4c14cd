package collector

import (
	"io"
	"math"
	"runtime/debug"
	"testing"

	"github.com/logbraid/logbraid/internal/base/memory"
)

func TestBallastEndsWithTheLastCollector(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	expect := func(when string, want int) {
		t.Helper()
		if got := memory.BallastBytes(); got != want {
			t.Errorf("%s: got a ballast of %d bytes, want %d", when, got, want)
		}
	}
	server := startServer(t)
	cfg := Config{Dir: t.TempDir(), ConsoleErr: io.Discard}
	first := server.start(t, cfg)
	second := server.start(t, Config{Dir: t.TempDir(), Prefix: "other", ConsoleErr: io.Discard})
	cfg.NATS.URL = server.nc.ConnectedUrl()
	if _, err := Start(t.Context(), cfg); err == nil {
		t.Fatal("got a second collector in one directory, want an error")
	}
	closeNow(t, first)
	closeNow(t, first)
	expect("with one collector left", 32<<20)
	closeNow(t, second)
	expect("after the last Close", 0)
}
