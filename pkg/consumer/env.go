package consumer

import "github.com/logbraid/logbraid/internal/config/settings"

// ConfigFromEnv returns the configuration that the environment describes: the LOGBRAID_ variables, and those of
// NATS where they are not set. What to filter and where to begin is the program's to say. environ is in the form
// of os.Environ; nil means the process's own. The error names everything that is wrong.
func ConfigFromEnv(environ []string) (Config, error) {
	var cfg Config
	loaded := settings.Load(settings.Source{Environ: environ}, &cfg)
	return cfg, loaded.Check(loaded.Unknown.Err(), cfg.Validate())
}
