package settings

var workerSection = Section{"Workers",
	"`publisher.FromEnv` and `logbraid exec`. An embedded master passes app, levels, buffer and batch compression on to its workers.",
	[]Setting{
		{Variable: "LOGBRAID_APP", Kind: "name", Default: "the program's name", Example: "etl", Desc: "Name of the application, in every record"},
		{Variable: "LOGBRAID_WORKER", Kind: "name", Default: "the host's name", Example: "w3", Desc: "Name of the worker; it stays the same across restarts"},
		{Variable: "LOGBRAID_LEVELS", Kind: "levels", Default: "info", Example: "info,etl.load=debug", Flag: "level", Short: "l",
			Desc: "Minimum level that is logged, with overrides by logger that also apply to child loggers"},
		{Variable: "LOGBRAID_FIELDS", Kind: "fields", Example: "trial=17 fold=3",
			Desc: "Constant fields of a worker, added to each of its records and to the records about its crash or death"},
		{Variable: "LOGBRAID_CALLER", Kind: "true|false", Default: "false", Desc: "Add the file and line of the log call to each record"},
		{Variable: "LOGBRAID_BUFFER", Kind: "size", Default: "16MiB", Desc: "Buffer size for a worker's unacknowledged records, up to 1GiB; or unlimited, which grows on disk"},
		{Variable: "LOGBRAID_BUFFER_DIR", Kind: "dir", Default: "in memory", Example: "/var/lib/etl/buffer", Desc: "Directory for a buffer file, which survives the worker; a worker under a master or with a join token, and a wrapped command, have one by default"},
		{Variable: "LOGBRAID_OVERFLOW", Kind: "block|shed", Default: "block",
			Desc: "When the buffer is full: apply backpressure until nothing is acknowledged for BLOCK_TIMEOUT, and then shed (block), or drop the least severe records at once (shed). Dropped records are counted and reported in the log"},
		{Variable: "LOGBRAID_BLOCK_TIMEOUT", Kind: "duration", Default: "5s", Desc: "How long a log call waits without an acknowledgement"},
		{Variable: "LOGBRAID_BATCH", Kind: "size", Default: "1MiB", Desc: "Maximum message size"},
		{Variable: "LOGBRAID_BATCH_COMPRESSION", Kind: "none|s2", Default: "none", Desc: "Compression of messages: saves network traffic and stream space, but makes them unreadable with `nats sub`"},
		{Variable: "LOGBRAID_MAX_RECORD", Kind: "size", Default: "256KiB", Desc: "Maximum record size; a longer record is truncated and marked"},
		{Variable: "LOGBRAID_STUCK_AFTER", Kind: "duration", Example: "10m", Desc: "Log one warning for each task that stays open longer than this; off by default"},
	}}
