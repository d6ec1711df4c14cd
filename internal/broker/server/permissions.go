package server

import (
	natsd "github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// ReaderUser takes the place of a worker's name for clients that read the log. No worker's name in a subject contains "="
// (wire.EscapeToken), so the two cannot collide.
const ReaderUser = "=reader"

// InboxPrefix is the prefix of the subjects on which a worker awaits acknowledgements, and a reader its replies.
func InboxPrefix(worker string) string { return "_INBOX_" + worker }

// workerPermissions let a local worker publish under its own name, and receive its acknowledgements and level changes.
// worker is in subject form. Any app and the old prefixes are allowed: a worker has those of the master that started it.
// It may also set its own app name, and a buffer may hold records of an earlier job with another name.
func workerPermissions(worker, prefix string, oldPrefixes []string) *natsd.Permissions {
	own := []string{prefix + ".*." + worker}
	for _, old := range oldPrefixes {
		own = append(own, old+".*."+worker)
	}
	return &natsd.Permissions{
		Publish:   &natsd.SubjectPermission{Allow: own},
		Subscribe: &natsd.SubjectPermission{Allow: []string{InboxPrefix(worker) + ".>", wire.LevelsSubject(prefix)}},
	}
}

// joinPermissions let the holder of a join token publish under any worker's name of its app, and receive
// acknowledgements and level changes.
func joinPermissions(app, prefix string) *natsd.Permissions {
	return &natsd.Permissions{
		Publish:   &natsd.SubjectPermission{Allow: []string{prefix + "." + wire.EscapeToken(app) + ".*"}},
		Subscribe: &natsd.SubjectPermission{Allow: []string{join.InboxPrefix + ".>", wire.LevelsSubject(prefix)}},
	}
}

// readerPermissions let a reader listen, and read the stream if there is one. It may create, reset or delete any of
// its consumers, even those of others. It may not purge or reconfigure the stream, or publish in a worker's name.
func readerPermissions(prefix, stream string) *natsd.Permissions {
	publish := &natsd.SubjectPermission{Deny: []string{">"}}
	if stream != "" {
		publish = &natsd.SubjectPermission{Allow: []string{
			"$JS.API.INFO",
			"$JS.API.STREAM.INFO." + stream,
			"$JS.API.STREAM.MSG.GET." + stream,
			"$JS.API.DIRECT.GET." + stream,
			"$JS.API.DIRECT.GET." + stream + ".>",
			"$JS.API.CONSUMER.CREATE." + stream + ".>",
			"$JS.API.CONSUMER.INFO." + stream + ".>",
			"$JS.API.CONSUMER.DELETE." + stream + ".>",
			"$JS.API.CONSUMER.RESET." + stream + ".>",
			"$JS.API.CONSUMER.MSG.NEXT." + stream + ".>",
			"$JS.ACK." + stream + ".>",
			"$JS.FC." + stream + ".>",
			// From nats-server 2.16 on, a domain and an account hash precede the stream; see deploy/nats/nats.conf.
			"$JS.ACK.*.*." + stream + ".*.*.*.*.*.>",
			"$JS.FC.*.*." + stream + ".>",
		}}
	}
	return &natsd.Permissions{
		Publish:   publish,
		Subscribe: &natsd.SubjectPermission{Allow: []string{prefix + ".>", InboxPrefix(ReaderUser) + ".>"}},
	}
}
