package settings

var logSection = Section{"The log",
	"Collector and embedded master.",
	[]Setting{
		{Variable: "LOGBRAID_DIR", Kind: "dir", Default: "logs", Short: "d", Desc: "The log directory; it also holds the collector's state"},
		{Variable: "LOGBRAID_HANDLERS", Kind: "urls", Default: "json://DIR/app.jsonl file://DIR/app.log console://stderr?level=warn", Example: "json://logs/app.jsonl console://stderr?level=warn",
			Flag: "handler", Desc: "Where records go, as URLs separated by spaces or newlines; repeat the flag for several"},
		{Variable: "LOGBRAID_APPS", Kind: "names", Default: "all", Example: "etl,search", Desc: "Applications whose records this collector handles, when several collectors share the work; not for an embedded master"},
		{Variable: "LOGBRAID_FSYNC", Kind: "never|always|duration", Default: "1s", Desc: "When files are synced to disk: never, always (before each acknowledgement), or at an interval"},
		{Variable: "LOGBRAID_DIAGNOSTICS", Kind: "debug|info|warn|error", Default: "info; embedded master: warn", Example: "info", Desc: "Minimum level of the program's own messages on standard error"},
		{Variable: "LOGBRAID_ALERT", Kind: "secret", Desc: "Webhook URL or shell command that gets one alert for each new group of warnings or errors"},
		{Variable: "LOGBRAID_ALERT_LEVEL", Kind: "level", Default: "warn", Example: "error", Desc: "Minimum level that triggers an alert"},
		{Variable: "LOGBRAID_ALERT_CAUSES", Kind: "true|false", Default: "false", Example: "true", Desc: "Also alert on a new cause in a known group, such as another error behind the same stack trace"},
		{Variable: "LOGBRAID_HTTP", Kind: "address", Default: "off", Example: "127.0.0.1:9464", Desc: "Where the status page is served, with /livez, /readyz and Prometheus /metrics; a port alone listens on loopback only"},
		{Variable: "LOGBRAID_HTTP_AUTH", Kind: "true|false", Default: "false; logbraid: always", Example: "true", Desc: "Require the status page's token on a loopback address too, so that other local accounts cannot read it"},
	}}
