package settings

var workerSection = Section{"Workers",
	"`publisher.FromEnv` and `logbraid exec`. An embedded master passes app, levels, buffer and batch compression on to its workers.",
	[]Setting{
		{Variable: "LOGBRAID_APP", Kind: "name", Default: "the program's name", Example: "etl", Desc: "Name of the application, in every record"},
		{Variable: "LOGBRAID_WORKER", Kind: "name", Default: "the host's name", Example: "w3", Desc: "Name of the worker; it stays the same when the worker is started again"},
		{Variable: "LOGBRAID_LEVELS", Kind: "levels", Default: "info", Example: "info,etl.load=debug", Flag: "level", Short: "l",
			Desc: "Least level that is logged, and exceptions by logger, which hold for the loggers below them, too"},
		{Variable: "LOGBRAID_FIELDS", Kind: "fields", Example: "trial=17 fold=3",
			Desc: "Constant fields of a worker, in each of its records and in what is logged about its crash or death"},
		{Variable: "LOGBRAID_CALLER", Kind: "true|false", Default: "false", Desc: "Add the place of the log call to each record"},
		{Variable: "LOGBRAID_BUFFER", Kind: "size", Default: "16MiB", Desc: "Buffer size for a worker's unacknowledged records, up to 1GiB; or unlimited, which grows on disk"},
		{Variable: "LOGBRAID_BUFFER_DIR", Kind: "dir", Default: "in memory", Example: "/var/lib/etl/buffer", Desc: "Directory for the buffer as a file, which survives the worker; under a master, for a wrapped command and with a join token there is one anyway"},
		{Variable: "LOGBRAID_OVERFLOW", Kind: "block|shed", Default: "block",
			Desc: "When the buffer is full: apply backpressure until nothing is acknowledged for BLOCK_TIMEOUT, and then shed (block), or drop the least severe records at once (shed). Dropped records are counted and reported in the log"},
		{Variable: "LOGBRAID_BLOCK_TIMEOUT", Kind: "duration", Default: "5s", Desc: "How long a log call waits without an acknowledgement"},
		{Variable: "LOGBRAID_BATCH", Kind: "size", Default: "1MiB", Desc: "Maximum message size"},
		{Variable: "LOGBRAID_BATCH_COMPRESSION", Kind: "none|s2", Default: "none", Desc: "Compresses messages: less for the network and the stream, but no longer readable with `nats sub`"},
		{Variable: "LOGBRAID_MAX_RECORD", Kind: "size", Default: "256KiB", Desc: "Longest record; a longer one is cut and marked"},
	}}
