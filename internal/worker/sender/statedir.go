package sender

import (
	"cmp"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// StateDir creates the default buffer directory for a worker that needs one. Each server and prefix has its own, such
// as logs-nats-127.0.0.1-4222, so that a dead worker's records do not end up in another log.
func StateDir(server natsserver.Config, prefix string) (string, error) {
	return join.StateDir(cmp.Or(prefix, wire.DefaultPrefix) + "-" + cmp.Or(server.URLFile, natsconn.Redact(server.URL)))
}
