package otlpin

import (
	"net/http"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestEchoIsNoAcknowledgement(t *testing.T) {
	r := newRig(t)
	testutil.Value(r.nc.Subscribe("logs.>", func(m *nats.Msg) { _ = m.Respond(m.Data) }))
	testutil.Must(t, natsclient.Flush(r.nc))
	const record = `{"attributes":[{"key":"committed","value":{"intValue":1}}]}`
	if status, text, _ := r.post([]byte(request("", "", record))); status != http.StatusServiceUnavailable {
		t.Errorf("got %d %s, want 503", status, text)
	}
}
