package main

import (
	"log/slog"
	"os"
	"time"

	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/admin/version"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

// program is what "collector run" reads.
type program struct {
	Config       collector.Config
	CloseTimeout time.Duration `envconfig:"LOGBRAID_CLOSE_TIMEOUT"`
	Diagnostics  slog.Level    `envconfig:"LOGBRAID_DIAGNOSTICS"`
	HTTP         string        `envconfig:"LOGBRAID_HTTP"`
	Alert        string        `envconfig:"LOGBRAID_ALERT"`
	AlertLevel   record.Level  `envconfig:"LOGBRAID_ALERT_LEVEL"`
}

// loadProgram reads flags and environment. The error lists everything that is wrong; what could be read is
// returned all the same.
func loadProgram(fs *pflag.FlagSet) (*program, []settings.Value, error) {
	p := &program{
		Config:       collector.Config{Dir: "logs", Prefix: "logs", Version: version.Get().Version, NoColor: os.Getenv("NO_COLOR") != ""},
		CloseTimeout: 5 * time.Second,
	}
	loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, p)
	return p, loaded.Values, loaded.Check(loaded.Unknown.Err(), p.options().Validate(p.Config))
}

func (p *program) options() admin.Options {
	return admin.Options{HTTP: p.HTTP, Alert: p.Alert, AlertLevel: p.AlertLevel, Endpoints: newEndpoints}
}
