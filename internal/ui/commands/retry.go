package commands

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// A retryFlag is the value of --retry-for.
type retryFlag string

func (f *retryFlag) add(fs *pflag.FlagSet) {
	fs.StringVar((*string)(f), "retry-for", "1m", "with --follow, retry a URL that has become unavailable for this `duration`, or forever")
}

func (f retryFlag) parse(problems *problem.List) time.Duration {
	if f == "forever" {
		return remote.Forever
	}
	d, err := units.ParseDuration(string(f))
	if err != nil || d < 0 {
		problems.Add("--retry-for", string(f), "must be a duration, 0 or forever", "10m")
	}
	return d
}
