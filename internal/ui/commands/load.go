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
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/collector"
)

// collectOptions are the settings of "collector run".
type collectOptions struct {
	Config       collector.Config
	CloseTimeout time.Duration `envconfig:"LOGBRAID_CLOSE_TIMEOUT"`
	Diagnostics  slog.Level    `envconfig:"LOGBRAID_DIAGNOSTICS"`
	Admin        admin.Options
}

// loadCollectOptions reads the flags and the environment. The error lists every problem. The valid settings are returned
// even then.
func loadCollectOptions(fs *pflag.FlagSet) (*collectOptions, []settings.Value, error) {
	p := &collectOptions{
		Config:       collector.Config{Dir: "logs", Prefix: wire.DefaultPrefix, Version: program.Build().Version, NoColor: os.Getenv("NO_COLOR") != ""},
		CloseTimeout: 5 * time.Second,
		Admin:        admin.Options{Endpoints: newEndpoints},
	}
	loaded := settings.Load(settings.Source{Flag: cli.FlagValues(fs)}, p)
	return p, loaded.Values, loaded.Check(loaded.Unknown.Err(), p.Admin.Validate(p.Config))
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
