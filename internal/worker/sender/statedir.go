package sender

import (
	"cmp"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// StateDir makes the buffer directory of a worker that needs one and was given none. Each server and prefix has
// its own, such as logs-nats-127.0.0.1-4222, so that records of a dead worker do not get into another log.
func StateDir(server natsserver.Config, prefix string) (string, error) {
	return join.StateDir(cmp.Or(prefix, "logs") + "-" + cmp.Or(server.URLFile, natsconn.Redact(server.URL)))
}
