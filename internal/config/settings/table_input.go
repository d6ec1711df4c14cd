package settings

var inputSection = Section{"OTLP input",
	"Collector and embedded master.",
	[]Setting{
		{Variable: "LOGBRAID_OTLP_LISTEN", Kind: "address", Default: "off", Example: "127.0.0.1:4318",
			Desc: "Where OpenTelemetry SDKs and agents send logs, over OTLP/HTTP; a port alone listens on loopback only, and 0 picks a free one"},
		{Variable: "LOGBRAID_OTLP_TOKEN", Kind: "secret", Desc: "Bearer token of the OTLP input, at least 16 characters; by default one is generated, see `logbraid otlp-env`"},
		{Variable: "LOGBRAID_OTLP_NATS_USER", Kind: "name", Default: "the collector's", Example: "otlp", Desc: "NATS user of a collector's OTLP input, which must be allowed to publish records"},
		{Variable: "LOGBRAID_OTLP_NATS_PASSWORD_FILE", Kind: "file", Example: "/run/secrets/otlp-password", Desc: "File with that user's password"},
		{Variable: "LOGBRAID_OTLP_NATS_CREDS", Kind: "file", Example: "/run/secrets/otlp.creds", Desc: "Credentials file of a collector's OTLP input, instead of a user"},
	}}
