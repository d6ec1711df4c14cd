package cli

import (
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
)

// Duration is a flag value with the syntax of duration settings, such as 90s or 1d.
type Duration time.Duration

// String implements pflag.Value.
func (d *Duration) String() string { return time.Duration(*d).String() }

// Type implements pflag.Value.
func (d *Duration) Type() string { return "duration" }

// Set implements pflag.Value.
func (d *Duration) Set(text string) error {
	parsed, err := units.ParseDuration(text)
	*d = Duration(parsed)
	return err
}
