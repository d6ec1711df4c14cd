package settings

var masterSection = Section{"Embedded master", "",
	[]Setting{
		{Variable: "LOGBRAID_WORKERS", Kind: "number", Default: "4, or 1 with a command", Example: "4", Short: "n", Desc: "How many worker processes to start"},
		{Variable: "LOGBRAID_SHARE", Kind: "true|false", Default: "false; logbraid run: always", Example: "true", Desc: "If another master holds the log directory, send records to it, and take over when it exits"},
		{Variable: "LOGBRAID_LOG_ARGS", Kind: "true|false", Default: "false", Example: "true", Desc: "Log the job's command with all its arguments, which may hold secrets; by default only the program and its script"},
		{Variable: "LOGBRAID_LISTEN", Kind: "address", Default: "127.0.0.1, on the port of the last start or a free one", Example: "10.0.0.5:4222",
			Desc: "Where the NATS server listens. HOST:PORT lets other machines join over TLS, see `logbraid join-token`; a port alone listens on loopback only"},
		{Variable: "LOGBRAID_HUB", Kind: "secret", Example: "nats-leaf://user:password@logs.example.com:7422", Desc: "Leaf node port of another NATS server, where the records can also be read live"},
	}}
