package embedded

import (
	"context"
	"net/url"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// hubServers reads Config.Hub. The error does not show the password in it.
func hubServers(text string) (urls []*url.URL, err error) {
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		u, err := url.Parse(part)
		if err != nil || !isLeafURL(u) {
			return nil, problem.Problem{
				Setting: "LOGBRAID_HUB", Value: natsconn.Redact(text),
				Reason:  "not the address of a NATS server's leaf node port (in a password, write special characters as %XX)",
				Example: "nats-leaf://user:password@logs.example.com:7422",
			}
		}
		urls = append(urls, u)
	}
	return urls, nil
}

func isLeafURL(u *url.URL) bool {
	return u.Hostname() != "" && (u.Scheme == "nats-leaf" || u.Scheme == "tls")
}

// hubCheckEvery is how often the connection to the hub is checked.
const hubCheckEvery = 5 * time.Second

// watchHub logs when the hub becomes unreachable and when it is back, until ctx ends.
func (l *leader) watchHub(ctx context.Context) {
	tick := time.NewTicker(hubCheckEvery)
	defer tick.Stop()
	outage := outagelog.NewTracker(l.master.cfg.Diagnostics)
	for down := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		wasDown, reason := down, l.server.HubProblem()
		down = reason != ""
		switch {
		case down && !wasDown:
			outage.Logger().WarnContext(outagelog.Warning(),
				"the hub is unreachable: its readers miss new records; the log files are not affected", "reason", reason)
		case wasDown && !down:
			outage.End("reconnected to the hub")
		}
	}
}
