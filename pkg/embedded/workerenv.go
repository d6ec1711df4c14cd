package embedded

import (
	"os"
	"path/filepath"
	"strconv"

	"github.com/logbraid/logbraid/internal/broker/destination"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/otlpin"
	"github.com/logbraid/logbraid/internal/store/task"
)

// WorkerEnv returns the environment variables that the named worker needs, for publisher.FromEnv or another client: the
// server's address, the worker's token, inbox and names, and its buffer directory. Keep the name the same when you
// restart a worker; two processes with one name are two runs. Append the result to os.Environ: it also clears the
// master's variables that may hold secrets.
//
// The token is created if there is none. If that fails, the error goes to Config.Diagnostics, and the worker reports
// that its token file cannot be read.
//
// If [Main] sends to another server, the worker gets the master's credentials, in files that last until the master is closed.
func (m *Master) WorkerEnv(name string) []string { return m.withoutSecrets(m.workerEnv(name)) }

// workerEnv may have the credentials for another server.
func (m *Master) workerEnv(name string) []string {
	pid := strconv.Itoa(os.Getpid())
	if m.wraps {
		pid = ""
	}
	env := append(m.workerConnection(name),
		masterVariable+"="+pid,
		"LOGBRAID_APP="+m.cfg.App,
		"LOGBRAID_WORKER="+name,
		"LOGBRAID_BUFFER_DIR="+m.state.buffer(),
		task.PrefixVariable+"="+m.state.taskPrefix(name),
		wire.JobVariable+"="+m.job,
	)
	if m.cfg.Buffer > 0 {
		env = append(env, "LOGBRAID_BUFFER="+strconv.Itoa(m.cfg.Buffer))
	}
	if m.cfg.Levels != "" {
		env = append(env, "LOGBRAID_LEVELS="+m.cfg.Levels)
	}
	if m.cfg.BatchCompression != "" {
		env = append(env, "LOGBRAID_BATCH_COMPRESSION="+m.cfg.BatchCompression)
	}
	if m.given.CloseTimeout > 0 {
		env = append(env, "LOGBRAID_CLOSE_TIMEOUT="+m.given.CloseTimeout.String())
	}
	return env
}

func (m *Master) workerConnection(name string) []string {
	if m.remote != nil {
		return m.remoteConnection()
	}
	path, err := m.auth.issue(name)
	if err != nil {
		path = filepath.Join(m.state.tokens(), wire.Token(name))
		m.cfg.Diagnostics.Error("issue token", "worker", name, "error", err)
	}
	env := m.connection(path, wire.Token(name))
	if m.cfg.OTLPListen != "" {
		env = append(env, otlpin.VariablesFromEnv(m.state.log, m.cfg.OTLPToken)...)
	}
	if !destination.JoinsFromEnv(m.state.log) { // its own token stays, for a launcher such as srun to carry to other machines
		env = append(env, "LOGBRAID_JOIN=", "LOGBRAID_JOIN_FILE=")
	}
	return env
}

// connection returns the environment of a client with a token. who is its name in subject form.
func (m *Master) connection(tokenFile, who string) []string {
	env := []string{
		"LOGBRAID_NATS_URL=" + m.URL(),
		"LOGBRAID_NATS_URL_FILE=" + m.state.address(),
		"LOGBRAID_NATS_TOKEN_FILE=" + tokenFile,
		"LOGBRAID_NATS_INBOX=" + inbox(who),
	}
	// What the master's own environment, or the worker's, has for another server must not compete with the token.
	for _, other := range []string{"CREDS", "NKEY", "TOKEN", "USER", "PASSWORD", "PASSWORD_FILE", "CERT", "KEY", "CA", "TLS_FIRST", "DOMAIN"} {
		env = append(env, "LOGBRAID_NATS_"+other+"=")
	}
	return m.withSubjects(env)
}

// remoteConnection returns the environment of a client of the other server.
func (m *Master) remoteConnection() []string { return m.withSubjects(settings.Environ(&m.remote.nats)) }

// withSubjects adds what every client must agree on, and clears the master's secrets.
func (m *Master) withSubjects(env []string) []string {
	env = append(env, "LOGBRAID_PREFIX="+m.cfg.Prefix, "LOGBRAID_DELIVERY="+m.cfg.Delivery, "LOGBRAID_STREAM="+m.cfg.Stream.Name)
	// The hub's password, the webhook's address, the keys of OTLP handlers: a worker that prints its environment would log them.
	return append(env, "LOGBRAID_HUB=", "LOGBRAID_ALERT=", "LOGBRAID_HANDLERS=", "LOGBRAID_OTLP_TOKEN=")
}
