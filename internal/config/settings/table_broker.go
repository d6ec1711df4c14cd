package settings

var natsSection = Section{"The NATS server",
	"Workers, collector and readers. Each falls back to the same name without `LOGBRAID_`, as the `nats` program reads it, " +
		"but credentials are not mixed: a credential set here disables all fallback credentials, and if both a server and a credential " +
		"are set here, no fallback is read. `NATS_URL` alone does not make `logbraid run` or a Python script send to a server. " +
		"Files are read again at each reconnect. There is no flag for a secret.",
	[]Setting{
		{Variable: "LOGBRAID_NATS_URL", Kind: "url", Default: "nats://127.0.0.1:4222; workers other than `exec`: none, they write to their console", Example: "nats://127.0.0.1:4222", Short: "s",
			Desc: "The NATS server, or several separated by commas. Don't put a password into the flag, `ps` shows it: use the variable or a file"},
		{Variable: "LOGBRAID_NATS_URL_FILE", Kind: "file", Example: "/run/logbraid/address",
			Desc: "File that holds the server's URL; read again before each connection attempt"},
		{Variable: "LOGBRAID_JOIN", Kind: "secret", Desc: "Join token of an embedded master, from `logbraid join-token`; workers only. It replaces all other NATS settings"},
		{Variable: "LOGBRAID_JOIN_FILE", Kind: "file", Example: "/run/secrets/logbraid-join", Desc: "File with the join token"},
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
		{Variable: "LOGBRAID_NATS_TLS_FIRST", Kind: "true|false", Default: "false", Example: "true", Desc: "Start TLS before the server's greeting, for a server with handshake_first"},
		{Variable: "LOGBRAID_NATS_DOMAIN", Kind: "name", Example: "hub", Desc: "JetStream domain of the stream, for a collector or reader behind a leaf node"},
		{Variable: "LOGBRAID_NATS_INBOX", Kind: "subject", Example: "_INBOX_w3", Desc: "Prefix of this connection's reply subjects, where the NATS server gives each user its own"},
	}}

var deliverySection = Section{"Delivery",
	"Workers, collector, embedded master and readers. All must use the same prefix and stream; collector and readers must also use the same delivery mode.",
	[]Setting{
		{Variable: "LOGBRAID_PREFIX", Kind: "subject", Default: "logs", Desc: "Prefix of the subjects that records are published to: PREFIX.app.worker"},
		{Variable: "LOGBRAID_DELIVERY", Kind: "direct|stream", Default: "direct",
			Desc: "What acknowledges records: the collector, once they are in the files (direct), or JetStream, which stores them until the collector has written them (stream). Workers detect the mode"},
		{Variable: "LOGBRAID_STREAM", Kind: "name", Default: "LOGS", Desc: "Name of the JetStream stream, in stream delivery; the same for workers, collector and readers"},
		{Variable: "LOGBRAID_PARTITIONS", Kind: "list/total", Example: "0-3/12",
			Desc: "Partitions that this collector handles, when NATS spreads the workers over several collectors; none/12 hands all of them over and exits. Not for an embedded master"},
		{Variable: "LOGBRAID_FAILOVER", Kind: "true|false", Default: "false", Example: "true",
			Desc: "Stand by while another collector has the same stream and partitions, and take over when it exits or hangs. Set it on both. Not for an embedded master"},
		{Variable: "LOGBRAID_CLOSE_TIMEOUT", Kind: "duration", Default: "5s; embedded master: 10s", Example: "5s",
			Desc: "How long shutdown waits without progress: a worker for acknowledgements, a collector for its last commit, an embedded master for its workers' records"},
	}}

var streamSection = Section{"The stream",
	"Collector and embedded master, in stream delivery. The collector creates the stream if it does not exist. A stream that you created keeps its own size limit and compression, and is refused if its settings could lose records.",
	[]Setting{
		{Variable: "LOGBRAID_STREAM_MAX_BYTES", Kind: "size", Default: "1GiB", Desc: "Maximum stream size; while it is full, workers buffer their records"},
		{Variable: "LOGBRAID_STREAMS_ON_DISK", Kind: "number", Default: "0; embedded master: 1", Example: "1",
			Desc: "How many streams, counting each replica, share the log directory's disk. Unless a maximum size is set, each start lets them grow by at most a third of the free space together"},
		{Variable: "LOGBRAID_STREAM_KEEP", Kind: "limits", Default: "nothing", Example: "24h 512MiB", Desc: "Retention in the stream, for readers, of records that are already in the log: a maximum age, a maximum size, or both"},
		{Variable: "LOGBRAID_STREAM_REPLICAS", Kind: "number", Default: "1", Example: "3", Desc: "Number of stream replicas in a NATS cluster; with 3 the stream survives the loss of one server"},
		{Variable: "LOGBRAID_STREAM_FORGET", Kind: "duration", Default: "24h", Desc: "How long the stream keeps records for another collector or a durable consumer that is gone; at most a minute when it is nearly full"},
		{Variable: "LOGBRAID_STREAM_DUPLICATES", Kind: "duration", Default: "10s", Desc: "JetStream's deduplication window, about 130 bytes of server memory per message in it; the collector drops later copies"},
		{Variable: "LOGBRAID_STREAM_COMPRESSION", Kind: "none|s2", Default: "none", Desc: "How JetStream compresses the stream's files"},
	}}
