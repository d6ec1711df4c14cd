package embedded

import (
	"path/filepath"

	"github.com/nats-io/nats-server/v2/server"
)

// reader takes the place of a worker's name for clients that read the log. No worker's name in a subject contains "="
// (wire.Token), so the two cannot collide.
const reader = "=reader"

// readerPermissions let a consumer listen, read the stream if there is one, and change nothing but its own place in it.
// It may not publish in a worker's name.
func readerPermissions(prefix, stream string) *server.Permissions {
	publish := &server.SubjectPermission{Deny: []string{">"}}
	if stream != "" {
		publish = &server.SubjectPermission{Allow: []string{
			"$JS.API.INFO",
			"$JS.API.STREAM.INFO." + stream,
			"$JS.API.STREAM.MSG.GET." + stream,
			"$JS.API.DIRECT.GET." + stream,
			"$JS.API.DIRECT.GET." + stream + ".>",
			"$JS.API.CONSUMER.CREATE." + stream + ".>",
			"$JS.API.CONSUMER.INFO." + stream + ".>",
			"$JS.API.CONSUMER.DELETE." + stream + ".>",
			"$JS.API.CONSUMER.MSG.NEXT." + stream + ".>",
			"$JS.ACK." + stream + ".>",
			"$JS.FC." + stream + ".>",
		}}
	}
	return &server.Permissions{
		Publish:   publish,
		Subscribe: &server.SubjectPermission{Allow: []string{prefix + ".>", inbox(reader) + ".>"}},
	}
}

// ReaderEnv returns the environment variables that a program needs to read the log with consumer.ConfigFromEnv: the
// server's address, and a read-only token. If [Main] sends to another server, they have the master's own credentials,
// which may not permit reading.
func (m *Master) ReaderEnv() []string {
	if m.remote != nil {
		return m.withoutSecrets(m.remoteConnection())
	}
	return append(m.connection(filepath.Join(m.state.tokens(), reader), reader), "LOGBRAID_JOIN=", "LOGBRAID_JOIN_FILE=")
}
