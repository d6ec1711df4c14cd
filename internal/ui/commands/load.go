package commands

import (
	"log/slog"
	"net/http"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/input/otlpin"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

// collectOptions are the settings of "collector run".
type collectOptions struct {
	Config       collector.Config
	CloseTimeout time.Duration `envconfig:"LOGBRAID_CLOSE_TIMEOUT"`
	Diagnostics  slog.Level    `envconfig:"LOGBRAID_DIAGNOSTICS"`
	HTTP         string        `envconfig:"LOGBRAID_HTTP"`
	HTTPAuth     bool          `envconfig:"LOGBRAID_HTTP_AUTH"`
	Alert        string        `envconfig:"LOGBRAID_ALERT"`
	AlertLevel   record.Level  `envconfig:"LOGBRAID_ALERT_LEVEL"`
	AlertCauses  bool          `envconfig:"LOGBRAID_ALERT_CAUSES"`
	OTLP         otlpin.Settings
}

// loadCollectOptions reads the flags and the environment. The error lists every problem. The valid settings are returned
// even then.
func loadCollectOptions(fs *pflag.FlagSet) (*collectOptions, []settings.Value, error) {
	p := &collectOptions{
		Config:       collector.Config{Dir: "logs", Prefix: "logs", Version: program.Build().Version, NoColor: os.Getenv("NO_COLOR") != ""},
		CloseTimeout: 5 * time.Second,
	}
	loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, p)
	return p, loaded.Values, loaded.Check(loaded.Unknown.Err(), p.options().Validate(p.Config))
}

func (p *collectOptions) options() admin.Options {
	return admin.Options{HTTP: p.HTTP, HTTPAuth: p.HTTPAuth, Alert: p.Alert, AlertLevel: p.AlertLevel, AlertCauses: p.AlertCauses, OTLP: p.OTLP, Endpoints: newEndpoints}
}

// newEndpoints returns the endpoints of package status, with the standard go_ and process_ metrics appended to /metrics.
func newEndpoints(report func() (status.Report, bool)) *http.ServeMux {
	ours, mux := status.Mux(report), http.NewServeMux()
	mux.Handle("/", ours)
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		ours.ServeHTTP(w, r)
		families, _ := prometheus.DefaultGatherer.Gather() // returns what it could read
		for _, family := range families {
			_, _ = expfmt.MetricFamilyToText(w, family) // fails only if the client has disconnected
		}
	})
	return mux
}
