package settings

var natsSection = Section{"The NATS server",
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
	}}

var deliverySection = Section{"Delivery",
	"Workers, collector, embedded master and readers. Prefix, delivery and stream must be the same for all of them.",
	[]Setting{
		{Variable: "LOGBRAID_PREFIX", Kind: "subject", Default: "logs", Desc: "First part of the subjects that records travel on: PREFIX.app.worker"},
		{Variable: "LOGBRAID_DELIVERY", Kind: "direct|stream", Default: "direct",
			Desc: "Who acknowledges records: the collector, once they are in the files (direct), or JetStream, which stores them until the collector has them (stream). Workers take either"},
		{Variable: "LOGBRAID_STREAM", Kind: "name", Default: "LOGS", Desc: "Name of the JetStream stream, in stream delivery; the same for workers, collector and readers"},
		{Variable: "LOGBRAID_CLOSE_TIMEOUT", Kind: "duration", Default: "5s; embedded master: 10s", Example: "5s",
			Desc: "How long the end of a program waits without progress: a worker for acknowledgements, a collector for its last commit, an embedded master for its workers' records"},
	}}

var streamSection = Section{"The stream",
	"Collector and embedded master, in stream delivery. The collector makes the stream if there is none. One that you have made keeps its own room and compression, and is refused if its settings could lose records.",
	[]Setting{
		{Variable: "LOGBRAID_STREAM_MAX_BYTES", Kind: "size", Default: "1GiB", Desc: "Room in the stream; when it is full, workers keep their records until there is room again"},
		{Variable: "LOGBRAID_STREAM_KEEP", Kind: "limits", Default: "nothing", Example: "24h 512MiB", Desc: "What stays in the stream for readers once it is in the log: a duration, a size, or both as upper bounds"},
		{Variable: "LOGBRAID_STREAM_REPLICAS", Kind: "number", Default: "1", Example: "3", Desc: "On how many servers of a NATS cluster the stream is; with 3 it survives the loss of one"},
		{Variable: "LOGBRAID_STREAM_FORGET", Kind: "duration", Default: "24h", Desc: "How long the stream keeps records for another collector that is gone; at most a minute when it is nearly full"},
		{Variable: "LOGBRAID_STREAM_COMPRESSION", Kind: "none|s2", Default: "none", Desc: "How JetStream compresses the stream's files"},
	}}
