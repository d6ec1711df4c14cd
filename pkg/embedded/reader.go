package embedded

import (
	"path/filepath"

	"github.com/nats-io/nats-server/v2/server"
)

// reader stands for those who read the log where others have a worker's name. No worker's name in a subject
// holds a "=" (wire.Token), so none can be taken for it.
const reader = "=reader"

// readerPermissions let a consumer listen, read the stream if there is one, and change nothing but its own place
// in it. What it says in a worker's name is refused.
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

// ReaderEnv is all that a program needs in its environment to read the log beside the collector, for
// consumer.ConfigFromEnv: where the server is, and a token that reads and says nothing.
func (m *Master) ReaderEnv() []string {
	return append(m.connection(filepath.Join(m.state.tokens(), reader), reader), "LOGBRAID_JOIN=", "LOGBRAID_JOIN_FILE=")
}
