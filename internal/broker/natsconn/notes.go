package natsconn

import (
	"cmp"
	"errors"
	"io"
	"net"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/outagelog"
)

// MsgOutageOver is the message with which a client ends an outage that it has warned of.
const MsgOutageOver = "connected to NATS; the outage is over"

// lossNote words the loss of the connection for the default diagnostics.
func (e *eventHandler) lossNote(err error) diagnostics.Note {
	what := "connection to NATS lost"
	if errors.Is(err, nats.ErrStaleConnection) && HasMaster(e.cfg.Config) {
		what = "the master does not answer"
	}
	return diagnostics.Note{Msg: e.withEffect(what), Cause: outagelog.Unreachable}
}

// failureNote words a failure that is an outage. The errors of explainError hold their own remedy.
func (e *eventHandler) failureNote(err error) diagnostics.Note {
	cause := strings.ToLower(failureKey(err)) // nats.go reports a refused reconnect twice, once in the server's capitals
	note := diagnostics.Note{Msg: e.withEffect("cannot use NATS"), Cause: cause}
	switch {
	case errors.Is(err, nats.ErrNoServers): // the next attempt begins at once, and reports why
		note.Omit = true
	case IsUnreachable(err):
		note = diagnostics.Note{Msg: e.withEffect("cannot reach NATS"), Do: e.unreachableRemedy(), Cause: outagelog.Unreachable}
	case errors.Is(err, nats.ErrAuthorization) && !e.usesJoinToken:
		note.Do = e.cfg.credentialsRemedy()
	}
	return note
}

func (e *eventHandler) withEffect(what string) string {
	return what + "; " + cmp.Or(e.hooks.Effect, "retrying")
}

// IsUnreachable reports whether an attempt has got no greeting. A server that restarts fails in several of these ways in turn.
func IsUnreachable(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && (op.Op == "dial" || op.Op == "read") || errors.Is(err, io.EOF) || errors.Is(err, errNoMaster)
}

func (e *eventHandler) unreachableRemedy() string {
	switch {
	case e.usesJoinToken:
		return "check that the master is running, and that this machine can reach its address"
	case e.cfg.InProcess != nil || HasMaster(e.cfg.Config): // the user has neither started that server nor named it
		return ""
	case e.cfg.URLFile != "":
		return "start the server, or check LOGBRAID_NATS_URL_FILE"
	}
	return "start the server, or check LOGBRAID_NATS_URL"
}

func (c config) credentialsRemedy() string {
	switch settings := c.credentialSettings(); {
	case c.PasswordFile != "":
		return "check LOGBRAID_NATS_USER and LOGBRAID_NATS_PASSWORD_FILE"
	case c.User != "":
		return "check LOGBRAID_NATS_USER and LOGBRAID_NATS_PASSWORD"
	case len(settings) > 0:
		return "check the credentials in " + settings[0]
	}
	return ""
}
