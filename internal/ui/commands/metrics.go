package commands

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"github.com/logbraid/logbraid/internal/admin/status"
)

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
