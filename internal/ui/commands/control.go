package commands

import (
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// controlSettings are the settings of the commands that send requests to running collectors.
type controlSettings struct {
	HTTP     string `envconfig:"LOGBRAID_HTTP"`
	Consumer consumer.Config
}

func addControlFlags(fs *pflag.FlagSet) { addDirFlag(fs, new(controlSettings)) }

// controlClient returns a client for the transport that a flag selects. The default is the log directory's socket, with the
// HTTP address from the environment as a fallback.
func controlClient(fs *pflag.FlagSet) (*control.Client, error) {
	var s controlSettings
	dir, loaded := loadDir(fs, &s)
	address, wrong := page.Address(s.HTTP)
	var unknown error
	if fs.Name() == "stats" || fs.Name() == "healthcheck" { // scripts run these, and a mistyped variable must not select the wrong collector
		unknown = loaded.Unknown.Err()
	}
	if err := loaded.Check(unknown, wrong); err != nil {
		return nil, err
	}
	switch {
	case fs.Changed("nats-url") || fs.Changed("nats-url-file"):
		s.Consumer.NATS.Join, s.Consumer.NATS.JoinFile = "", "" // an exported token is for workers
		return &control.Client{NATS: &s.Consumer}, nil
	case fs.Changed("http") && address != "":
		return &control.Client{HTTP: address}, nil
	}
	return &control.Client{Dir: dir, HTTP: address}, nil
}
