package overview

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/logbraid/logbraid/internal/query/remote"
)

func TestBusyPartIsNotMissing(t *testing.T) {
	t.Parallel()
	var urls []string
	var probed []chan struct{}
	for _, part := range []struct {
		status  int
		version string // "" for a proxy
	}{{http.StatusServiceUnavailable, "1"}, {http.StatusTooManyRequests, ""}, {http.StatusServiceUnavailable, ""}} {
		var probes atomic.Int32
		done := make(chan struct{})
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if probes.Add(1) == 2 { // so the first one's result is stored
				close(done)
			}
			w.Header().Set(remote.VersionHeader, part.version)
			w.WriteHeader(part.status)
		}))
		t.Cleanup(server.Close)
		urls = append(urls, server.URL)
		probed = append(probed, done)
	}
	availability := ProbePages(t.Context(), urls)
	for _, done := range probed {
		<-done
	}
	if missing := availability.Parts().Missing; len(missing) != 1 || missing[0] != urls[2] {
		t.Errorf("got %q as missing, want only the last of %q", missing, urls)
	}
}
