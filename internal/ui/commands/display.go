package commands

import (
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/format/timezone"
)

// A zoneFlag is the value of --tz. The zone stays nil if the flag is not given.
type zoneFlag struct{ zone **time.Location }

func addZoneFlag(fs *pflag.FlagSet, zone **time.Location) {
	fs.Var(zoneFlag{zone}, "tz",
		"time `zone` for output and for times in flags: local, or a name such as Europe/Berlin. "+
			"By default output is in UTC, and flags are in local time. Times without a zone in a log file always use $TZ")
}

func (f zoneFlag) Type() string { return "zone" }

func (f zoneFlag) String() string {
	if *f.zone == nil {
		return ""
	}
	return (*f.zone).String()
}

func (f zoneFlag) Set(name string) error {
	zone, err := timezone.Load(name)
	if err != nil {
		return problem.Problem{Setting: "--tz", Value: name, Reason: err.Error()}
	}
	*f.zone = zone
	return nil
}

// A colorFlag is the value of --color.
type colorFlag string

func addColorFlag(fs *pflag.FlagSet) *colorFlag {
	f := colorFlag("auto")
	fs.Var(&f, "color", "`when` to colour records: always, never, or auto for a terminal unless NO_COLOR is set")
	return &f
}

func (f *colorFlag) Type() string   { return "when" }
func (f *colorFlag) String() string { return string(*f) }

func (f *colorFlag) Set(when string) error {
	if !slices.Contains([]string{"always", "never", "auto"}, when) {
		return problem.Problem{Setting: "--color", Value: when, Reason: "must be always, never or auto"}
	}
	*f = colorFlag(when)
	return nil
}

// enableIfWanted reports whether output to w should be coloured, and enables escape sequences on a terminal.
func (f *colorFlag) enableIfWanted(w io.Writer) bool {
	if *f == "never" || *f == "auto" && os.Getenv("NO_COLOR") != "" {
		return false
	}
	file, ok := w.(*os.File)
	capable := ok && platform.EnableEscapes(file.Fd())
	return capable || *f == "always"
}
