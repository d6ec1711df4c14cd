package collector

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestSinceOptionStartsANewExportLater(t *testing.T) {
	for since, want := range map[string]bool{"": true, "1990-01-01": true, "2200-01-01": false} {
		var sent atomic.Bool
		receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { sent.Store(true) }))
		t.Cleanup(receiver.Close)
		dir := t.TempDir()
		r := newRigWith(t, Config{Dir: dir, Handlers: []string{"json://DIR/app.jsonl"}})
		p := newPublisher("shop", "w1")
		p.log(1, record.Info, "orders", "placed")
		r.enqueue(p, 1, 1)
		r.commitNext()
		r.close()

		url := "otlp://" + receiver.Listener.Addr().String() + "?logger=orders&since=" + since
		t.Run(since, func(t *testing.T) { // its cleanup closes the rig, which completes the export
			newRigWith(t, Config{Dir: dir, Handlers: []string{"json://DIR/app.jsonl", url}})
		})
		if got := sent.Load(); got != want {
			t.Errorf("since=%s: the record was sent: got %v, want %v", since, got, want)
		}
	}
}
