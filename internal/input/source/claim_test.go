package source

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Two collectors start at the same moment at different servers of a cluster: one of them is refused.
func TestConcurrentClaimsInClusterHaveOneWinner(t *testing.T) {
	t.Parallel()
	member := func(routes string) *server.Server {
		return natsserver.Start(t, func(o *server.Options) {
			o.Cluster = server.ClusterOpts{Name: "c", Host: "127.0.0.1", Port: -1}
			o.Routes = server.RoutesFromStr(routes)
		})
	}
	first := member("")
	both := []*server.Server{first, member("nats://" + first.ClusterAddr().String())}
	testutil.Until(t, "the cluster", func() bool { return both[0].NumRoutes() > 0 && both[1].NumRoutes() > 0 })
	var conns [2]*nats.Conn
	for i, s := range both {
		nc := natsclient.Connect(t, s.ClientURL(), nats.NoEcho())
		conns[i] = nc
	}
	results := make(chan error)
	for _, nc := range conns {
		go func() {
			err := (&claim{nc: nc, prefix: "logs", subjects: Subjects("logs", nil), description: "somebody", log: slog.New(slog.DiscardHandler)}).acquire(t.Context())
			if err != nil {
				nc.Close() // as its process ends
			}
			results <- err
		}()
	}
	one, other := <-results, <-results
	var taken *ConflictError
	if (one == nil) == (other == nil) || !errors.As(errors.Join(one, other), &taken) {
		t.Errorf("%v; %v", one, other)
	}
}
