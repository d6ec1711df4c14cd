package source

import (
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLookupsStopAfterPermissionError(t *testing.T) {
	t.Parallel()
	srv := natsserver.Start(t, func(o *server.Options) {
		narrow := &server.Permissions{Publish: &server.SubjectPermission{Deny: []string{"$JS.>"}}}
		o.Users = []*server.User{{Username: "collector", Password: "test", Permissions: narrow}}
	})
	quiet := nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {})
	for _, deniedAtStart := range []bool{true, false} {
		nc := natsclient.Connect(t, srv.ClientURL(), nats.UserInfo("collector", "test"), quiet)
		s := newUnstartedStream(t, nc)
		if deniedAtStart {
			testutil.Must(t, s.DrainAndClose(testutil.Context(t), Position{}))
		}
		d := newBypassDetector(s, s.config.Subjects, false)
		for range 3 {
			d.checkedAt = time.Time{}
			testutil.Must(t, d.check(testutil.Context(t)))
		}
		if sent := nc.Stats().OutMsgs; sent != 1 {
			t.Errorf("denied at the start: %t: got %d requests, want 1", deniedAtStart, sent)
		}
	}
}

func TestOverlapAgreesWithTheServer(t *testing.T) {
	subjects := []string{">"}
	for _, first := range []string{"logs", "other", "*"} {
		for _, rest := range []string{"", ".>", ".*", ".etl", ".etl.>", ".etl.*", ".web.w1", ".*.*", ".*.w1", ".*.*.>"} {
			subjects = append(subjects, first+rest)
		}
	}
	for _, a := range subjects {
		for _, b := range subjects {
			if got, want := overlap([]string{a}, []string{b}), server.SubjectsCollide(a, b); got != want {
				t.Errorf("%s and %s: got %t, want %t", a, b, got, want)
			}
		}
	}
}
