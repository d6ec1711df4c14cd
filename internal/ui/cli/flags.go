package cli

import (
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/config/settings"
)

// AddSettingFlags is [AddFlagsFor] with the settings of the configs.
func AddSettingFlags(fs *pflag.FlagSet, configs ...any) {
	AddFlagsFor(fs, settings.Settings(configs...))
}

// AddFlagsFor defines a flag for each setting that has a flag name. The flags accept any text.
// [settings.Load] parses it later, so that invalid flags and variables are reported together.
func AddFlagsFor(fs *pflag.FlagSet, rows []settings.Setting) {
	for _, s := range rows {
		name := s.FlagName()
		if name == "" || fs.Lookup(name) != nil {
			continue
		}
		// pflag would use backquoted text as the name of the value.
		usage := strings.ReplaceAll(s.Desc, "`", "") + " [$" + s.Variable + "]"
		flag := fs.VarPF(&settingValue{kind: s.Kind, section: s.Section}, name, s.Shorthand, usage)
		flag.DefValue, _, _ = strings.Cut(s.Default, ";")
		if s.Kind == "true|false" {
			flag.NoOptDefVal = "true"
		}
	}
}

// FlagLookup returns the FlagValues function of a [settings.Source], which looks up the values given for a flag.
func FlagLookup(fs *pflag.FlagSet) func(name string) []string {
	return func(name string) []string {
		if flag := fs.Lookup(name); flag != nil && flag.Changed {
			if v, ok := flag.Value.(*settingValue); ok {
				return v.values
			}
		}
		return nil
	}
}

// settingValue collects the unparsed values of a flag.
type settingValue struct {
	values        []string
	kind, section string
}

// String implements pflag.Value.
func (v *settingValue) String() string { return strings.Join(v.values, " ") }

// Type implements pflag.Value.
func (v *settingValue) Type() string {
	switch v.kind {
	case "urls":
		return "url"
	case "true|false":
		return "bool" // pflag's help shows no value name for this type
	}
	return v.kind
}

// Set implements pflag.Value.
func (v *settingValue) Set(text string) error {
	v.values = append(v.values, text)
	return nil
}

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
