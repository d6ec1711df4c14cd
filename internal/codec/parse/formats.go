package parse

import "github.com/logbraid/logbraid/pkg/record"

// A Format is a row of the format table. Most rows are recognized by readHead's general rules, and serve only as test and
// documentation. A format that breaks those rules also has a Shape.
type Format struct {
	Name    string
	Example string
	Level   record.Level // the level found in the example; 0 if none
	Logger  string
	Time    string // RFC 3339; set if the example has date, time and zone
	Message string // set if it is not the whole line

	// Shape is a pattern for the start of a line in this format:
	//
	//	0  a digit          @  the level's letter or sign
	//	#  digits           %  a syslog priority
	//	~  no spaces, up to the next character of the shape
	//	$  the logger, which may be empty
	//	&  the level's name
	//	!  a signal's name, without SIG
	//	   (space) spaces   any other character matches itself
	//
	// A shape without @, & or % implies the example's level.
	Shape string
}

// Formats are the known formats. The table is also their test and documentation: docs/reference/formats.md links to it.
// To add a format, add a row; TestFormats checks that it is recognized.
var Formats = []Format{
	// Recognized by the rules of readHead.
	{Name: "Python, basicConfig", Example: "WARNING:etl.load:disk almost full", Level: record.Warn, Logger: "etl.load"},
	{
		Name:    "Python, with time and name",
		Example: "2026-12-22 22:31:18,329 - etl.load - ERROR - no such file",
		Level:   record.Error,
		Logger:  "etl.load",
	},
	{
		Name:    "Python, with time, level and name",
		Example: "2026-12-22 22:31:18,329 ERROR etl.load: no such file",
		Level:   record.Error,
		Logger:  "etl.load",
	},
	{Name: "Python, with time", Example: "2026-12-22 22:31:18,585 ERROR no such file", Level: record.Error},
	{Name: "multiprocessing", Example: "[INFO/MainProcess] process shutting down", Level: record.Info},
	{Name: "Celery", Example: "[2026-12-22 22:31:30,316: ERROR/MainProcess] no such file", Level: record.Error},
	{
		Name:    "Loguru",
		Example: "2026-12-22 22:31:20.889 | WARNING  | app.store:load:5 - disk almost full",
		Level:   record.Warn,
		Logger:  "app.store",
	},
	{Name: "Optuna, Jupyter", Example: "[W 2026-12-22 22:31:21,200] Trial 1 failed", Level: record.Warn},
	{Name: "Hydra", Example: "[2026-12-22 22:31:21,300][train][ERROR] - no such file", Level: record.Error, Logger: "train"},
	{
		Name:    "Python, in columns",
		Example: "2026-12-22 22:31:21,400 MainProcess orders ERROR    no such file",
		Level:   record.Error,
		Logger:  "orders",
	},
	{Name: "structlog", Example: "2026-12-22 22:31:22 [warning  ] disk almost full", Level: record.Warn},
	{Name: "Rich", Example: "[22:31:26] ERROR    no such file                    load.py:5", Level: record.Error},
	{Name: "Uvicorn", Example: "WARNING:  disk almost full", Level: record.Warn},
	{
		Name:    "Gunicorn",
		Example: "[2026-12-22 22:31:28 +0000] [11653] [ERROR] no such file",
		Level:   record.Error,
		Time:    "2026-12-22T22:31:28Z",
	},
	{Name: "Twisted", Example: "2026-12-22T22:31:45+0000 [etl.load#error] no such file", Level: record.Error, Time: "2026-12-22T22:31:45Z"},
	{Name: "Python's warnings", Example: "/srv/load.py:65: UserWarning: disk almost full", Level: record.Warn},
	{Name: "java.util.logging", Example: "Dec 22, 2026 10:31:57 PM app.Store load\nSEVERE: no such file", Level: record.Error},
	{Name: "Log4j and Logback", Example: "22:32:07.694 [main] WARN  app.Store - disk almost full", Level: record.Warn, Logger: "app.Store"},
	{Name: "Log4j, Hadoop", Example: "2026-12-22 22:32:14,727 ERROR app.Store: no such file", Level: record.Error, Logger: "app.Store"},
	{
		Name:    "Spring Boot",
		Example: "2026-12-22T22:32:48.707Z  WARN 4711 --- [           main] app.Store        : disk almost full",
		Level:   record.Warn,
		Logger:  "app.Store",
		Time:    "2026-12-22T22:32:48.707Z",
	},
	{Name: "SLF4J, simple", Example: "[main] ERROR app.Store - no such file", Level: record.Error, Logger: "app.Store"},
	{Name: "JVM", Example: "[0.025s][warning][gc] disk almost full", Level: record.Warn},
	{Name: ".NET", Example: "fail: App.Store[13]\n      no such file", Level: record.Error},
	{
		Name:    "Go, log/slog",
		Example: `time=2026-12-22T22:31:01.092Z level=WARN msg="disk almost full" n=1`,
		Level:   record.Warn,
		Time:    "2026-12-22T22:31:01.092Z",
	},
	{Name: "Go, log with a level of one's own", Example: "2026/12/22 22:31:00 [ERROR] no such file", Level: record.Error},
	{
		Name:    "logrus",
		Example: `time="2026-12-22T22:31:00.5Z" level=error msg="no such file"`,
		Level:   record.Error,
		Time:    "2026-12-22T22:31:00.5Z",
	},
	{Name: "logrus on a terminal", Example: "\x1b[33mWARN\x1b[0m[0000] disk almost full      \x1b[33mn\x1b[0m=1", Level: record.Warn},
	{
		Name:    "zap, development",
		Example: "2026-12-22T22:31:01.370Z\tERROR\tstore\tload/load.go:94\tno such file",
		Level:   record.Error,
		Logger:  "store",
		Time:    "2026-12-22T22:31:01.37Z",
	},
	{Name: "zerolog, console", Example: `10:31PM ERR no such file error="exit code 3"`, Level: record.Error},
	{
		Name:    "hclog, Terraform, Vault",
		Example: "2026-12-22T22:30:59.979Z [WARN]  vault.core: disk almost full",
		Level:   record.Warn,
		Logger:  "vault.core",
		Time:    "2026-12-22T22:30:59.979Z",
	},
	{Name: "charm", Example: "WARN oven: disk almost full", Level: record.Warn},
	{
		Name:    "go-kit, Prometheus",
		Example: `ts=2026-12-22T22:38:10.025Z caller=node_exporter.go:183 level=warn msg="disk almost full"`,
		Level:   record.Warn,
		Time:    "2026-12-22T22:38:10.025Z",
	},
	{Name: "log15", Example: "\x1b[31mEROR\x1b[0m[12-22|22:31:00] no such file", Level: record.Error},
	{Name: "nats-server", Example: "[9134] 2026/12/22 22:31:00.736967 [WRN] disk almost full", Level: record.Warn},
	{Name: "winston", Example: "warn: disk almost full", Level: record.Warn},
	{Name: "log4js", Example: "[2026-12-22T22:35:14.916] [ERROR] cheese - no such file", Level: record.Error},
	{
		Name:    "Rust, env_logger",
		Example: "[2026-12-22T10:00:00Z WARN  app::store] disk almost full",
		Level:   record.Warn,
		Time:    "2026-12-22T10:00:00Z",
	},
	{
		Name:    "Rust, tracing",
		Example: "2026-12-22T10:00:00.123456Z ERROR app::store: no such file",
		Level:   record.Error,
		Time:    "2026-12-22T10:00:00.123456Z",
	},
	{
		Name:    "Monolog, Laravel, Symfony",
		Example: "[2026-12-22T22:33:02.692792+00:00] app.ERROR: no such file [] []",
		Level:   record.Error,
		Time:    "2026-12-22T22:33:02.692792Z",
	},
	{Name: "Log4perl", Example: "[2026/12/22 22:31:46] [WARN] main disk almost full", Level: record.Warn},
	{Name: "Elixir", Example: "22:38:13.450 [error] no such file", Level: record.Error},
	{Name: "spdlog", Example: "[2026-12-22 22:35:01.391] [net] [warning] disk almost full", Level: record.Warn},
	{
		Name:    "nginx",
		Example: `2026/12/22 22:34:05 [error] 7#7: *1 open() "/srv/x" failed (2: No such file or directory)`,
		Level:   record.Error,
	},
	{Name: "Apache", Example: "[Tue Dec 22 22:37:39.981826 2026] [unixd:alert] [pid 7:tid 7] AH02155: no such user", Level: record.Fatal},
	{
		Name:    "PostgreSQL",
		Example: "2026-12-22 22:33:09.656 UTC [16394] ERROR:  syntax error at character 1",
		Level:   record.Error,
		Time:    "2026-12-22T22:33:09.656Z",
	},
	{Name: "MariaDB and MySQL", Example: "2026-12-22 22:37:51 0 [Warning] Could not increase number of open files", Level: record.Warn},
	{Name: "HAProxy", Example: "[ALERT]    (19050) : backend 'b' has no server available!", Level: record.Fatal},
	{Name: "unbound", Example: "[1797978852] unbound[7:0] notice: init module 0: validator", Level: record.Info},
	{Name: "Mosquitto", Example: "1797978851: Warning: Unable to drop privileges", Level: record.Warn},
	{Name: "syslog", Example: "Dec 22 22:38:03 host app[7]: error: no such file", Level: record.Error},
	{Name: "compilers", Example: "load.c:1:27: error: 'y' undeclared (first use in this function)", Level: record.Error},

	{Name: "BIND", Example: "23-Dec-2026 02:21:15.642 zoneload: error: zone x/IN: not loaded due to errors.", Level: record.Error},
	{Name: "Node's warnings", Example: "(node:23867) [DEP0005] DeprecationWarning: Buffer() is deprecated", Level: record.Warn},
	{Name: "TAP", Example: "not ok 2 - loads all rows", Level: record.Error},

	// Recognized by their shape.
	{
		Name:    "klog",
		Example: "W1222 22:31:17.779366   11102 main.go:109] disk space low",
		Level:   record.Warn,
		Logger:  "main.go",
		Shape:   "@0000 00:00:00.# # $:#] ",
	},
	{
		Name:    "glog for C++",
		Example: "W20261222 22:35:01.413219 21085 glog.cpp:2] disk space low",
		Level:   record.Warn,
		Logger:  "glog.cpp",
		Shape:   "@00000000 00:00:00.# # $:#] ",
	},
	{
		Name:    "capnslog",
		Example: "2026-12-22 22:30:59.311257 W | raft: disk space low",
		Level:   record.Warn,
		Logger:  "raft",
		Shape:   "0000-00-00 00:00:00.# @ | $:",
	},
	{
		Name:    "Tornado",
		Example: "[W 261222 22:31:29 m:5] disk space low",
		Level:   record.Warn,
		Logger:  "m",
		Shape:   "[@ 000000 00:00:00 $:#] ",
	},
	{
		Name:    "Redis",
		Example: "12:M 22 Dec 2026 22:34:11.281 # maxclients has been reduced",
		Level:   record.Warn,
		Shape:   "#:~ # ~ # 00:00:00.# @ ",
	},
	{
		Name:    "Ruby",
		Example: "W, [2026-12-22T22:31:46.130985 #12674]  WARN -- etl: disk space low",
		Level:   record.Warn,
		Logger:  "etl",
		Shape:   "@, [~ ~ ~ -- $:",
	},
	{Name: "systemd and syslog", Example: "<4>disk space low", Level: record.Warn, Shape: "<%>"},
	{
		Name:    "BIND's debug levels",
		Example: "23-Dec-2026 02:21:15.622 general: debug 1: exclusive task mode: ended",
		Level:   record.Debug,
		Shape:   "00-~-0000 00:00:00.# ~: debug ",
	},
	{
		Name:    "stunnel",
		Example: "2026.12.23 02:20:45 LOG3[ui]: No trusted certificates found",
		Level:   record.Error,
		Shape:   "0000.00.00 00:00:00 LOG%[",
	},
	{
		Name:    "tinyproxy",
		Example: "CONNECT   Dec 23 02:20:33.179 [18379]: Connect (file descriptor 4): 127.0.0.1",
		Level:   record.Info,
		Shape:   "CONNECT ~ # 00:00:00.# [#]: ",
	},
	{
		Name:    "PHP",
		Example: "PHP Fatal error:  Uncaught ValueError: bad row in /srv/x.php:2",
		Level:   record.Fatal,
		Shape:   "PHP Fatal error: ",
	},
	{
		Name:    "PHP, warnings",
		Example: "PHP Warning:  Undefined variable $x in /srv/x.php on line 4",
		Level:   record.Warn,
		Shape:   "PHP Warning: ",
	},
	{
		Name:    "Rust's panic",
		Example: "thread 'main' (7) panicked at src/main.rs:1:26:",
		Level:   record.Error,
		Shape:   "thread '~' (#) panicked at ",
	},
	{
		Name:    "Rust's panic, before 1.91",
		Example: "thread 'main' panicked at src/main.rs:1:26:",
		Level:   record.Error,
		Shape:   "thread '~' panicked at ",
	},
	{Name: "Go's panic", Example: "panic: bad row", Level: record.Fatal, Shape: "panic: "},
	{Name: "Go's runtime", Example: "fatal error: all goroutines are asleep - deadlock!", Level: record.Fatal, Shape: "fatal error: "},
	{Name: "Go, ended by a signal", Example: "SIGQUIT: quit", Level: record.Fatal, Shape: "SIG!: "},
	{Name: "a signal with its number", Example: "SIGABRT(6): abort", Level: record.Fatal, Shape: "SIG!(#): "},
	{Name: "Python's runtime", Example: "Fatal Python error: Aborted", Level: record.Fatal, Shape: "Fatal Python error: "},
	{
		Name:    "Java's exceptions",
		Example: `Exception in thread "main" java.lang.Error: bad row`,
		Level:   record.Error,
		Shape:   `Exception in thread "~" ~.`,
	},
	{Name: "go test", Example: "--- FAIL: TestLoad (0.02s)", Level: record.Error, Shape: "--- FAIL: "},
	{Name: "pytest", Example: "FAILED test_load.py::test_rows - assert 2 == 3", Level: record.Error, Shape: "FAILED ~::"},
	{Name: "make", Example: "make: *** [Makefile:3: all] Error 2", Level: record.Error, Shape: "mak~: *** "},
	{
		Name:    "C++",
		Example: "terminate called after throwing an instance of 'std::runtime_error'",
		Level:   record.Fatal,
		Shape:   "terminate called ",
	},
	{Name: "Elixir's exceptions", Example: "** (RuntimeError) bad row 7", Level: record.Error, Shape: "** ("},

	// JSON (see jsonKeys), and envelopes.
	{
		Name:    "zap",
		Example: `{"level":"warn","ts":1797978661.5,"logger":"store","msg":"disk almost full"}`,
		Level:   record.Warn,
		Logger:  "store",
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "disk almost full",
	},
	{
		Name:    "zerolog, logrus, slog, winston",
		Example: `{"level":"error","time":"2026-12-22T22:31:01.5Z","message":"no such file"}`,
		Level:   record.Error,
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "no such file",
	},
	{
		Name:    "hclog",
		Example: `{"@level":"warn","@message":"disk almost full","@module":"vault.core","@timestamp":"2026-12-22T22:31:00.120639Z"}`,
		Level:   record.Warn,
		Logger:  "vault.core",
		Time:    "2026-12-22T22:31:00.120639Z",
		Message: "disk almost full",
	},
	{
		Name:    "pino and Bunyan",
		Example: `{"level":50,"time":1797978661500,"msg":"no such file"}`,
		Level:   record.Error,
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "no such file",
	},
	{
		Name:    "Python, python-json-logger",
		Example: `{"levelname":"CRITICAL","name":"etl.load","message":"out of memory"}`,
		Level:   record.Fatal,
		Logger:  "etl.load",
		Message: "out of memory",
	},
	{
		Name:    "Monolog",
		Example: `{"message":"no such file","level":400,"level_name":"ERROR","channel":"app","datetime":"2026-12-22T22:33:02.854594+00:00"}`,
		Level:   record.Error,
		Logger:  "app",
		Time:    "2026-12-22T22:33:02.854594Z",
		Message: "no such file",
	},
	{
		Name:    "Logstash, Logback",
		Example: `{"@timestamp":"2026-12-22T22:31:01.5Z","message":"no such file","logger_name":"app.Store","level":"ERROR","level_value":40000}`,
		Level:   record.Error,
		Logger:  "app.Store",
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "no such file",
	},
	{
		Name:    "Log4j",
		Example: `{"instant":{"epochSecond":1797978661,"nanoOfSecond":500000000},"level":"WARN","loggerName":"app.Store","message":"disk almost full"}`,
		Level:   record.Warn,
		Logger:  "app.Store",
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "disk almost full",
	},
	{
		Name:    "Elastic Common Schema",
		Example: `{"@timestamp":"2026-12-22T22:31:01.5Z","log.level":"ERROR","log.logger":"app","message":"no such file"}`,
		Level:   record.Error,
		Logger:  "app",
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "no such file",
	},
	{
		Name:    "Rust, tracing",
		Example: `{"timestamp":"2026-12-22T22:31:01.5Z","level":"ERROR","fields":{"message":"no such file","row":7},"target":"app::store"}`,
		Level:   record.Error,
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "no such file",
	},
	{
		Name:    "Serilog",
		Example: `{"@t":"2026-12-22T22:31:01.5Z","@mt":"Row {Row} loaded","Row":7}`,
		Level:   record.Info,
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "Row {Row} loaded",
	},
	{
		Name:    ".NET, JSON console",
		Example: `{"EventId":7,"LogLevel":"Warning","Category":"App.Store","Message":"disk almost full"}`,
		Level:   record.Warn,
		Logger:  "App.Store",
		Message: "disk almost full",
	},
	{
		Name:    "GELF",
		Example: `{"version":"1.1","host":"h","short_message":"no such file","level":3}`,
		Level:   record.Error,
		Message: "no such file",
	},
	{
		Name:    "journald",
		Example: `{"PRIORITY":"4","SYSLOG_IDENTIFIER":"app","MESSAGE":"disk almost full","__REALTIME_TIMESTAMP":"1797978661500000"}`,
		Level:   record.Warn,
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "disk almost full",
	},
	{
		Name:    "MongoDB",
		Example: `{"t":{"$date":"2026-12-22T22:31:01.500+00:00"},"s":"W","c":"STORAGE","ctx":"main","msg":"disk almost full"}`,
		Level:   record.Warn,
		Logger:  "STORAGE",
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "disk almost full",
	},
	{
		Name:    "Google Cloud",
		Example: `{"severity":"ERROR","textPayload":"no such file","timestamp":"2026-12-22T22:31:01.5Z"}`,
		Level:   record.Error,
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "no such file",
	},
	{
		Name:    "Docker, around a line of any format",
		Example: `{"log":"WARNING:etl.load:disk almost full\n","stream":"stderr","time":"2026-12-22T22:31:01.5Z"}`,
		Level:   record.Warn,
		Logger:  "etl.load",
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "WARNING:etl.load:disk almost full",
	},
	{
		Name:    "Kubernetes, likewise",
		Example: `2026-12-22T22:31:01.5Z stdout F {"level":"error","msg":"no such file"}`,
		Level:   record.Error,
		Time:    "2026-12-22T22:31:01.5Z",
		Message: "no such file",
	},
}
