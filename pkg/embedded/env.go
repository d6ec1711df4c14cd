package embedded

import (
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// ConfigFromEnv is the configuration that the LOGBRAID_ variables make. The error lists everything that is wrong, each
// with the variable, its value and an example: also what the workers would refuse, who read the same environment.
func ConfigFromEnv() (Config, error) { return configFromEnv(nil) }

// configFromEnv reads environ, in the form of os.Environ; nil means the process's own.
func configFromEnv(environ []string) (Config, error) {
	var cfg Config
	var worker publisher.Config
	loaded := settings.Load(settings.Source{Environ: environ}, &cfg, &worker)
	worker.NATS = natsconn.Config{} // the master tells them where it is
	return cfg, loaded.Check(loaded.Unknown.Err(), cfg.Validate(), worker.Validate())
}
