package settings

import "strings"

// Setting is what users are told about a variable: in docs/settings.md, in --help, and when a value is wrong.
// The value itself is a field of a Config, whose tag names the variable.
type Setting struct {
	Variable string
	// Kind is what --help shows behind the flag. These say how the text is read as well: size, duration, number,
	// port, urls (a list), secret (never shown, no flag), and a|b|c (any case).
	Kind    string
	Default string // what the zero value of the field stands for; others' defaults stand behind a semicolon
	Example string // where the default is none
	Desc    string // one sentence, without its full stop
	Flag    string // where it is not the variable's name
	Short   string // letter of the flag
	Section string // its title; not in the table
}

// Section is a part of docs/settings.md and of --help.
type Section struct {
	Title, Text string
	Settings    []Setting
}

// All are the settings of every program, so that a worker knows its collector's variables from misspelt ones.
// A test in cmd/embedded holds the table and the Configs together.
var All = []Section{
	{"Embedded master", "",
		[]Setting{
			{Variable: "LOGBRAID_WORKERS", Kind: "number", Default: "4, or 1 with a command", Example: "4", Short: "n", Desc: "How many worker processes to start"},
			{Variable: "LOGBRAID_LISTEN", Kind: "port", Default: "the one of the last start, or a free one", Example: "4222", Desc: "Port of the NATS server on 127.0.0.1"},
			{Variable: "LOGBRAID_HUB", Kind: "secret", Example: "nats-leaf://user:password@logs.example.com:7422", Desc: "Leaf node port of another NATS server, where the records can be read as well while they are written"},
		}},
	{"The log",
		"Collector and embedded master.",
		[]Setting{
			{Variable: "LOGBRAID_DIR", Kind: "dir", Default: "logs", Short: "d", Desc: "The log directory; it also holds the collector's state"},
			{Variable: "LOGBRAID_HANDLERS", Kind: "urls", Default: "json://DIR/app.jsonl file://DIR/app.log console://stderr?level=warn", Example: "json://logs/app.jsonl console://stderr?level=warn",
				Flag: "handler", Desc: "Where records go, as URLs separated by spaces or newlines; repeat the flag for several"},
			{Variable: "LOGBRAID_APPS", Kind: "names", Default: "all", Example: "etl,search", Desc: "Whose records this collector takes, where several share the work; not for an embedded master"},
			{Variable: "LOGBRAID_FSYNC", Kind: "never|always|duration", Default: "1s", Desc: "When files are forced to disk: never, always (before each acknowledgement), or at an interval"},
			{Variable: "LOGBRAID_DIAGNOSTICS", Kind: "debug|info|warn|error", Default: "info; embedded master: warn", Example: "info", Desc: "Least level of the program's own messages on standard error"},
			{Variable: "LOGBRAID_ALERT", Kind: "secret", Desc: "Webhook or shell command that is told of each new group of warnings or errors, once"},
			{Variable: "LOGBRAID_ALERT_LEVEL", Kind: "level", Default: "warn", Example: "error", Desc: "Least level that LOGBRAID_ALERT is told of"},
			{Variable: "LOGBRAID_HTTP", Kind: "address", Default: "off", Example: "127.0.0.1:9464", Desc: "Where the status page is served, with /livez, /readyz and Prometheus /metrics; a port alone is on this machine only"},
		}},
	{"Workers",
		"`publisher.FromEnv` and `collector exec`. An embedded master passes app, levels, buffer and batch compression on to its workers.",
		[]Setting{
			{Variable: "LOGBRAID_APP", Kind: "name", Default: "the program's name", Example: "etl", Desc: "Name of the application, in every record"},
			{Variable: "LOGBRAID_WORKER", Kind: "name", Default: "the host's name", Example: "w3", Desc: "Name of the worker; it stays the same when the worker is started again"},
			{Variable: "LOGBRAID_LEVELS", Kind: "levels", Default: "info", Example: "info,etl.load=debug", Flag: "level", Short: "l",
				Desc: "Least level that is logged, and exceptions by logger, which hold for the loggers below them, too"},
			{Variable: "LOGBRAID_FIELDS", Kind: "fields", Example: "trial=17 fold=3",
				Desc: "Constant fields of a worker, in each of its records and in what is logged about its crash or death"},
			{Variable: "LOGBRAID_CALLER", Kind: "true|false", Default: "false", Desc: "Add the place of the log call to each record"},
			{Variable: "LOGBRAID_BUFFER", Kind: "size", Default: "16MiB", Desc: "Room for a worker's records that are not acknowledged yet"},
			{Variable: "LOGBRAID_BUFFER_DIR", Kind: "dir", Default: "in memory", Example: "/var/lib/etl/buffer", Desc: "Directory for the buffer as a file, which survives the worker"},
			{Variable: "LOGBRAID_OVERFLOW", Kind: "block|shed", Default: "block",
				Desc: "When the buffer is full: wait for room, until nothing is acknowledged for BLOCK_TIMEOUT, and then shed (block), or drop the least severe records at once (shed). Dropped records are counted and reported in the log"},
			{Variable: "LOGBRAID_BLOCK_TIMEOUT", Kind: "duration", Default: "5s", Desc: "How long a log call waits without an acknowledgement"},
			{Variable: "LOGBRAID_BATCH", Kind: "size", Default: "1MiB", Desc: "Most bytes sent in one message"},
			{Variable: "LOGBRAID_BATCH_COMPRESSION", Kind: "none|s2", Default: "none", Desc: "Compresses messages: less for the network and the stream, but no longer readable with `nats sub`"},
			{Variable: "LOGBRAID_MAX_RECORD", Kind: "size", Default: "256KiB", Desc: "Longest record; a longer one is cut and marked"},
		}},
	{"The NATS server",
		"Workers, collector and readers. Each falls back to the same name without `LOGBRAID_`, as the `nats` program reads it, " +
			"but credentials are not mixed: one that is set here hides all the fallbacks' credentials, and where a server and a credential " +
			"are set here, no fallback is read. Files are read again at each reconnect. There is no flag for a secret.",
		[]Setting{
			{Variable: "LOGBRAID_NATS_URL", Kind: "url", Default: "nats://127.0.0.1:4222; workers: none, they write to their console", Example: "nats://127.0.0.1:4222", Short: "s",
				Desc: "The NATS server, or several separated by commas. Don't put a password into the flag, `ps` shows it: use the variable or a file"},
			{Variable: "LOGBRAID_NATS_URL_FILE", Kind: "file", Example: "/run/logbraid/address",
				Desc: "File that holds the server's URL; read again before each connection attempt"},
			{Variable: "LOGBRAID_NATS_CREDS", Kind: "file", Example: "/run/secrets/collector.creds", Desc: "Credentials file (user JWT and seed)"},
			{Variable: "LOGBRAID_NATS_NKEY", Kind: "file", Example: "/run/secrets/collector.nk", Desc: "File with an nkey user seed"},
			{Variable: "LOGBRAID_NATS_TOKEN", Kind: "secret", Desc: "Authentication token; better in a file"},
			{Variable: "LOGBRAID_NATS_TOKEN_FILE", Kind: "file", Example: "/run/secrets/nats-token", Desc: "File with the authentication token"},
			{Variable: "LOGBRAID_NATS_USER", Kind: "name", Example: "collector", Desc: "User name"},
			{Variable: "LOGBRAID_NATS_PASSWORD", Kind: "secret", Desc: "The user's password; better in a file"},
			{Variable: "LOGBRAID_NATS_PASSWORD_FILE", Kind: "file", Example: "/run/secrets/nats-password", Desc: "File with the user's password"},
			{Variable: "LOGBRAID_NATS_CERT", Kind: "file", Example: "/run/secrets/client.pem", Desc: "Client certificate for mutual TLS (PEM)"},
			{Variable: "LOGBRAID_NATS_KEY", Kind: "file", Example: "/run/secrets/client-key.pem", Desc: "Private key of the client certificate (PEM)"},
			{Variable: "LOGBRAID_NATS_CA", Kind: "file", Example: "/run/secrets/ca.pem", Desc: "Certificate authority that signed the server's certificate (PEM)"},
			{Variable: "LOGBRAID_NATS_INBOX", Kind: "subject", Example: "_INBOX_w3", Desc: "Prefix of this connection's reply subjects, where the NATS server gives each user its own"},
		}},
	{"Delivery",
		"Workers, collector, embedded master and readers. Prefix, delivery and stream must be the same for all of them.",
		[]Setting{
			{Variable: "LOGBRAID_PREFIX", Kind: "subject", Default: "logs", Desc: "First part of the subjects that records travel on: PREFIX.app.worker"},
			{Variable: "LOGBRAID_DELIVERY", Kind: "direct|stream", Default: "direct",
				Desc: "Who acknowledges records: the collector, once they are in the files (direct), or JetStream, which stores them until the collector has them (stream). Workers take either"},
			{Variable: "LOGBRAID_STREAM", Kind: "name", Default: "LOGS", Desc: "Name of the JetStream stream, in stream delivery; the same for workers, collector and readers"},
			{Variable: "LOGBRAID_CLOSE_TIMEOUT", Kind: "duration", Default: "5s; embedded master: 10s", Example: "5s",
				Desc: "How long the end of a program waits without progress: a worker for acknowledgements, a collector for its last commit, an embedded master for its workers' records"},
		}},
	{"The stream",
		"Collector and embedded master, in stream delivery. The collector makes the stream if there is none. One that you have made keeps its own room and compression, and is refused if its settings could lose records.",
		[]Setting{
			{Variable: "LOGBRAID_STREAM_MAX_BYTES", Kind: "size", Default: "1GiB", Desc: "Room in the stream; when it is full, workers keep their records until there is room again"},
			{Variable: "LOGBRAID_STREAM_KEEP", Kind: "limits", Default: "nothing", Example: "24h 512MiB", Desc: "What stays in the stream for readers once it is in the log: a duration, a size, or both as upper bounds"},
			{Variable: "LOGBRAID_STREAM_REPLICAS", Kind: "number", Default: "1", Example: "3", Desc: "On how many servers of a NATS cluster the stream is; with 3 it survives the loss of one"},
			{Variable: "LOGBRAID_STREAM_FORGET", Kind: "duration", Default: "24h", Desc: "How long the stream keeps records for another collector that is gone; at most a minute when it is nearly full"},
			{Variable: "LOGBRAID_STREAM_COMPRESSION", Kind: "none|s2", Default: "none", Desc: "How JetStream compresses the stream's files"},
		}},
}

// find returns the variable's row.
func find(variable string) (Setting, bool) {
	for _, section := range All {
		for _, s := range section.Settings {
			if s.Variable == variable {
				s.Section = section.Title
				return s, true
			}
		}
	}
	return Setting{}, false
}

// FlagName is the setting's flag without dashes. A secret has none: a command line can be read by every user of
// the machine.
func (s Setting) FlagName() string {
	switch {
	case s.Kind == "secret":
		return ""
	case s.Flag != "":
		return s.Flag
	}
	return strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(s.Variable, Prefix)), "_", "-")
}

// example is a value that would do.
func (s Setting) example() string {
	if s.Example != "" || s.Kind == "secret" {
		return s.Example
	}
	return s.Default
}
