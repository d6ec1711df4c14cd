package handlerurl

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/config/handler"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// exampleOptionValues has a valid value for each option. A new option also needs a case in setOption and a row in docs/reference/handlers.md.
var exampleOptionValues = map[string]string{
	"level": "warn", "logger": "trades.*", "app": "etl", "worker": "w1,w2", "format": "text", "color": "auto", "repeats": "all",
	"rotate": "100MiB", "every": "24h", "keep": "7", "max_age": "30d", "max_total": "10GiB", "compress": "zstd",
	"header": "api-key:secret", "filter": "tenant=acme+and+level>=warn", "tz": "Europe/Berlin", "dated": "true",
	"layout": "{time}+{level:5}+{msg}{fields}", "since": "6d",
}

// setOptions parses a URL's query. A problem quotes only text that the redacted URL shows.
func (s *Spec) setOptions(kind handler.Kind, query string, l *problem.List) {
	values, err := url.ParseQuery(query)
	if err != nil {
		l.Add(EnvVar, s.URL, "options: write % as %25 and ; as %3B", kind.Example)
	}
	_, redacted, _ := strings.Cut(s.URL, "?")
	shown, _ := url.ParseQuery(redacted)
	var unknown []string
	for _, key := range slices.Sorted(maps.Keys(values)) {
		switch {
		case DeprecatedOptions[key] != "" && kind.Target == handler.TargetFile:
			s.IgnoredOptions = append(s.IgnoredOptions, key)
			continue
		case !handler.IsOption(key):
			unknown = append(unknown, key)
			continue
		case !slices.Contains(kind.Options, key):
			reason, example := describeMisplacedOption(kind, key)
			l.Add(EnvVar, s.URL, reason, example)
			continue
		}
		for _, value := range values[key] {
			if value == "" { // set but empty means unset, as with every setting
				continue
			}
			if err := s.setOption(key, value); err != nil {
				if err != errHeader && !slices.Contains(shown[key], value) {
					err = errors.New("is not valid; separate options with &")
				}
				l.Add(EnvVar, s.URL, key+": "+err.Error(), key+"="+exampleOptionValues[key])
			}
		}
	}
	if len(unknown) > 0 {
		l.Add(EnvVar, s.URL, describeUnknownOption(kind, unknown, shown), kind.Example)
	}
	s.checkLayoutFormat(l)
}

// describeUnknownOption names the key that the redacted URL shows, if there is one. The others may be parts of a secret.
func describeUnknownOption(kind handler.Kind, keys []string, shown url.Values) string {
	option := "an option"
	if i := slices.IndexFunc(keys, shown.Has); i >= 0 {
		option = fmt.Sprintf("option %q", keys[i])
	}
	return option + " is not one of " + strings.Join(slices.Sorted(slices.Values(kind.Options)), ", ")
}

// describeMisplacedOption explains that a kind lacks an option that another kind has.
func describeMisplacedOption(kind handler.Kind, key string) (reason, example string) {
	reason = fmt.Sprintf("option %q has no meaning for %s", key, kind.Name)
	console, _ := handler.KindOf(handler.Console)
	switch {
	case kind.Target == handler.TargetDefaults && slices.Contains(console.Options, key):
		return reason + "; add a handler that has it", "default:// console://stderr?" + key + "=" + exampleOptionValues[key]
	case key == "filter":
		return reason + "; use level, logger, app or worker", kind.Example + "?level=warn"
	}
	return reason, kind.Example
}

// setOption parses and stores the value of one option.
func (s *Spec) setOption(key, value string) (err error) {
	switch key {
	case "level":
		s.Filter.Level, err = record.ParseLevel(value)
	case "logger":
		err = addPatterns(&s.Filter.Loggers, value)
	case "app":
		err = addPatterns(&s.Filter.Apps, value)
	case "worker":
		err = addPatterns(&s.Filter.Workers, value)
	case "filter":
		err = s.addFilter(value)
	case "tz":
		s.FileOptions.Zone, err = timezone.Load(value)
	case "layout":
		err = s.setLayout(value)
	case "dated":
		s.FileOptions.Dated, err = strconv.ParseBool(value)
		if err != nil {
			err = fmt.Errorf("%q is not one of true, false", value)
		}
	case "format":
		s.Format = value
	case "color":
		s.Color = value
		if !slices.Contains([]string{"auto", "always", "never"}, value) {
			err = fmt.Errorf("%q is not one of auto, always, never", value)
		}
	case "repeats":
		s.ShowRepeats = value == "all"
		if !s.ShowRepeats && value != "fold" {
			err = fmt.Errorf("%q is not one of fold, all", value)
		}
	case "rotate":
		err = setSize(&s.FileOptions.RotateSize, value)
	case "max_total":
		err = setSize(&s.FileOptions.MaxTotalSize, value)
	case "every":
		err = setDuration(&s.FileOptions.RotateEvery, value)
	case "max_age":
		err = setDuration(&s.FileOptions.MaxAge, value)
	case "keep":
		s.FileOptions.KeepFiles, err = strconv.Atoi(value)
		if err != nil || s.FileOptions.KeepFiles < 0 {
			err = fmt.Errorf("%q is not a number of files", value)
		}
	case "header":
		err = s.addHeader(value)
	case "since":
		s.Since, err = units.ParseTime(value, time.Now())
		if err != nil {
			err = fmt.Errorf("%q %w", value, err)
		}
	case "compress":
		s.FileOptions.Compression, err = layout.ParseCompression(value)
	}
	return err
}

// addPatterns appends the comma-separated patterns in value to list, so that a repeated option accumulates.
func addPatterns(list *[]string, value string) error {
	patterns, err := record.ParsePatterns(value)
	*list = append(*list, patterns...)
	return err
}

func setSize(field *int64, value string) error {
	size, err := settings.ParseSize(value)
	*field = int64(size)
	return err
}

func setDuration(field *time.Duration, value string) (err error) {
	*field, err = units.ParseDuration(value)
	if err != nil || *field < time.Second {
		return fmt.Errorf("%q is not a duration of at least a second", value)
	}
	return nil
}

// OptionsNeedingRotation returns the options that are set but have no effect, because they apply to rotated files and the handler never
// rotates.
func (s Spec) OptionsNeedingRotation() (names []string) {
	f := s.FileOptions
	if f.RotateSize > 0 || f.RotateEvery > 0 {
		return nil
	}
	for _, option := range []struct {
		name string
		set  bool
	}{
		{"dated", f.Dated},
		{"keep", f.KeepFiles > 0},
		{"max_age", f.MaxAge > 0 && !HasPlaceholders(s.Destination)}, // with placeholders, it deletes idle files
		{"max_total", f.MaxTotalSize > 0},
		{"compress", f.Compression != layout.NoCompression},
	} {
		if option.set {
			names = append(names, option.name)
		}
	}
	return names
}

// DeprecatedOptions maps each file handler option that no longer has an effect to the setting that replaces it.
var DeprecatedOptions = map[string]string{"fsync": "LOGBRAID_FSYNC"}
