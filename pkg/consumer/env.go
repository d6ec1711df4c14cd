package consumer

import "github.com/logbraid/logbraid/internal/config/settings"

// ConfigFromEnv returns the configuration from the environment: the LOGBRAID_ variables, falling back to the NATS_
// ones. The caller sets the filter and the starting point. environ has the form of os.Environ; nil means the process's
// environment. The error lists every problem.
func ConfigFromEnv(environ []string) (Config, error) {
	var cfg Config
	loaded := settings.Load(settings.Source{Environ: environ}, &cfg)
	return cfg, loaded.Check(loaded.Unknown.Err(), cfg.Validate())
}
