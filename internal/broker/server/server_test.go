package server

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestServerPort(t *testing.T) {
	a := NewTokens(t.TempDir())
	first, err := testServer(a, freeport.Get(t), true)
	testutil.Must(t, err)
	defer first.Stop()

	// The port is already in use.
	second, err := testServer(a, first.port, true)
	testutil.Must(t, err)
	if second.port == first.port {
		t.Fatal("two servers on one port")
	}
	second.Stop()

	// A port that the user has set has no fallback.
	_, err = testServer(a, first.port, false)
	if err == nil || !strings.Contains(err.Error(), ": bind: ") {
		t.Fatalf("got %v, want the server's own reason", err)
	}

	// After a stop the port is free, and the restarted master reuses it.
	first.Stop()
	third, err := testServer(a, first.port, true)
	testutil.Must(t, err)
	defer third.Stop()
	if third.port != first.port {
		t.Errorf("port is %d, want %d again", third.port, first.port)
	}
}
