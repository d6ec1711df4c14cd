package publisher_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestUnackedErrorNamesTheConnectionFailure(t *testing.T) {
	t.Parallel()
	deny := func(subject string) *server.SubjectPermission {
		return &server.SubjectPermission{Deny: []string{subject}}
	}
	for name, c := range map[string]struct {
		password    string
		permissions server.Permissions
		want        string
	}{
		"password": {"another", server.Permissions{}, "refuses the credentials"},
		"subject":  {"hunter2", server.Permissions{Publish: deny("logs.>")}, `publish to "logs.etl.w1"`},
		"inbox":    {"hunter2", server.Permissions{Subscribe: deny("_INBOX.>")}, `subscribe to "_INBOX.`},
	} {
		t.Run(name, func(t *testing.T) {
			s := natsserver.Start(t, func(o *server.Options) {
				o.Users = []*server.User{{Username: "etl", Password: c.password, Permissions: &c.permissions}}
			})
			p := logUntilFlushSays(t, natsconn.Config{URL: "nats://etl:hunter2@" + s.Addr().String()}, c.want)
			err := withShortDeadline(p.Close)
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("close: got %v, want it to wrap the context's error", err)
			}
			if text := err.Error(); !strings.Contains(text, c.want) || strings.Contains(text, "hunter2") {
				t.Errorf("close: got %q, want %q and no password", text, c.want)
			}
		})
	}
}

func TestUnackedErrorForgetsACorrectedPassword(t *testing.T) {
	t.Parallel()
	s := natsserver.Start(t, func(o *server.Options) { o.Username, o.Password = "etl", "right" })
	file := testutil.WriteFile(t, t.TempDir()+"/password", "wrong")
	p := logUntilFlushSays(t, natsconn.Config{URL: s.ClientURL(), User: "etl", PasswordFile: file}, "refuses the credentials")
	testutil.WriteFile(t, file, "right")
	testutil.Until(t, "the connection", func() bool { return p.Stats().Connected })
	expectOnlyDeadline(t, p)
}

func TestUnackedErrorForgetsAGrantedPermission(t *testing.T) {
	t.Parallel()
	var granting *server.Options
	s := natsserver.Start(t, func(o *server.Options) {
		o.Users = []*server.User{{Username: "etl", Password: "right"}}
		granting = o.Clone()
		o.Users[0].Permissions = &server.Permissions{Publish: &server.SubjectPermission{Deny: []string{"logs.>"}}}
	})
	url := "nats://etl:right@" + s.Addr().String()
	collector := natsclient.Connect(t, url)
	testutil.Value(collector.Subscribe("logs.>", func(m *nats.Msg) { _ = m.Respond([]byte(`{"stream":"LOGS","seq":1}`)) }))
	p := logUntilFlushSays(t, natsconn.Config{URL: url}, "does not permit")
	testutil.Must(t, s.ReloadOptions(granting))
	testutil.Must(t, p.Flush(testutil.Context(t)))
	collector.Close()
	p.Logger("etl").Info("row")
	expectOnlyDeadline(t, p)
}

// logUntilFlushSays starts a publisher, logs a record, and waits until the error of Flush contains want.
func logUntilFlushSays(t *testing.T, to natsconn.Config, want string) *publisher.Publisher {
	t.Helper()
	p := testutil.Value(publisher.New(publisher.Config{App: "etl", Worker: "w1", NATS: to, Console: io.Discard}))
	t.Cleanup(func() { _ = withShortDeadline(p.Close) })
	p.Logger("etl").Info("row")
	testutil.Until(t, "Flush to say: "+want, func() bool { return strings.Contains(withShortDeadline(p.Flush).Error(), want) })
	return p
}

func expectOnlyDeadline(t *testing.T, p *publisher.Publisher) {
	t.Helper()
	if err := withShortDeadline(p.Flush); err == nil || !strings.HasSuffix(err.Error(), context.DeadlineExceeded.Error()) {
		t.Errorf("flush: got %v, want no cause but the deadline", err)
	}
}

func withShortDeadline(call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	return call(ctx)
}
