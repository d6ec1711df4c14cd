package natsconn

import (
	"errors"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// withoutSubscriptions returns the settings of a user who may not subscribe.
func withoutSubscriptions(t *testing.T) Config {
	s := natsserver.Start(t, func(o *server.Options) {
		role := &server.Permissions{Subscribe: &server.SubjectPermission{Deny: []string{">"}}}
		o.Users = []*server.User{{Username: "u", Password: "pw", Permissions: role}}
	})
	return Config{URL: s.ClientURL(), User: "u", Password: "pw"}
}

func TestOnlyRequiredRefusalsAreKept(t *testing.T) {
	nc, calls := connect(t, withoutSubscriptions(t))
	refuse := func(subject string) {
		testutil.Value(nc.SubscribeSync(subject))
		for {
			if denied, ok := errors.AsType[*PermissionError](wait(t, "refusal", calls.errors)); ok && denied.Subject == subject {
				return
			}
		}
	}
	Require(nc, Inboxes)
	refuse("_INBOX.collector.collector-of.logs.>")
	testutil.Must(t, SubscriptionErr(nc))

	for range 100 {
		testutil.Value(nc.SubscribeSync(nc.NewInbox()))
	}
	refuse("logs-levels")
	if err := SubscriptionErr(nc); !errors.Is(err, nats.ErrPermissionViolation) {
		t.Errorf("got %v, want the refusal of the inbox", err)
	}
	if n := len(eventsOf(nc).refusals.clear()); n != 1 {
		t.Errorf("got %d subjects to probe, want one for all inboxes", n)
	}
}
