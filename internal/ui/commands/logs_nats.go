package commands

import (
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// prepareNATS configures the consumer for the filter q. It adds a problem to wrong for each flag that does not work over
// NATS.
func (l *logsFlags) prepareNATS(wrong *problem.List, q filter.Filter) {
	c := &l.Consumer
	c.NATS.Name = "logbraid logs"
	c.Filter = q.Filter
	if c.Delivery == "stream" {
		c.Since = q.Since
	} else if l.spec.Since != "" {
		wrong.Add("--since", l.spec.Since, "in direct delivery nothing is stored", "--delivery stream --since "+l.spec.Since)
	}
	for flag, given := range map[string]bool{"--tail": l.last > 0, "--until": l.spec.Until != "", "--job": l.job != "", "--context": l.around > 0,
		"--sort": l.ranking.field != "", "--limit": l.ranking.limit > 0, "--related": l.hasRelated()} {
		if given {
			wrong.Add(flag, "", "only works on the log files, not over NATS", "--dir logs")
		}
	}
}
