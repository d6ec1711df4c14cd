// Package handlerurl reads handler URLs. They say where records go, which of them, and in what form; docs/handlers.md lists the options.
//
//	console://stderr?level=warn&color=auto
//	file:///var/log/etl/app.log?level=info&rotate=100MiB&every=24h&keep=7
//	json:///var/log/etl/trades.jsonl?logger=trades.*
//	json://logs/{logger}.jsonl
//	otlp://127.0.0.1:9428/insert/opentelemetry/v1/logs
package handlerurl

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// Setting is what problems are named after: where a program's user gives the URL.
const Setting = "LOGBRAID_HANDLERS"

// The kinds of handlers, which are the URLs' schemes.
const (
	File    = "file"    // one text line per record
	JSON    = "json"    // the records as they are
	Console = "console" // standard output or error
	OTLP    = "otlp"    // other systems, by the OpenTelemetry protocol; otlps with TLS
)

// A Spec is a handler URL taken apart and checked.
type Spec struct {
	URL    string // as it was given, without secrets
	Kind   string
	Place  string // console: "stdout" or "stderr"; otlp: the URL to post to; else the file's path, with its placeholders
	Filter record.Filter
	Format string             // "text", "json", or a name that the program gives to a formatter of its own
	Color  string             // console: "auto", "always" or "never"
	Files  logdir.FileOptions // how a file is rotated and kept
	Header http.Header        // otlp: sent with each request
}

// Examples has one URL that works for each kind. Each problem ends in one, or in an option that works.
var Examples = map[string]string{
	File:    "file:///var/log/etl/app.log?level=info&rotate=100MiB&keep=7",
	JSON:    "json://logs/app.jsonl",
	Console: "console://stderr?level=warn",
	OTLP:    "otlp://127.0.0.1:4318/v1/logs",
}

// options are the keys of a URL's query: an example, and the kinds for which each has a meaning. A new one also needs a
// case in set and a row in docs/handlers.md.
var options = map[string]struct {
	example string
	kinds   []string
}{
	"level":     {"level=warn", []string{File, JSON, Console, OTLP}},
	"logger":    {"logger=trades.*", []string{File, JSON, Console, OTLP}},
	"app":       {"app=etl", []string{File, JSON, Console, OTLP}},
	"worker":    {"worker=w1,w2", []string{File, JSON, Console, OTLP}},
	"format":    {"format=text", []string{File, JSON, Console}},
	"color":     {"color=auto", []string{Console}},
	"rotate":    {"rotate=100MiB", []string{File, JSON}},
	"every":     {"every=24h", []string{File, JSON}},
	"keep":      {"keep=7", []string{File, JSON}},
	"max_age":   {"max_age=30d", []string{File, JSON}},
	"max_total": {"max_total=10GiB", []string{File, JSON}},
	"compress":  {"compress=zstd", []string{File, JSON}},
	"header":    {"header=api-key:secret", []string{OTLP}},
}

// Parse reads a handler URL. It touches no file. The error is a problem.List with everything that is wrong.
func Parse(text string) (Spec, error) {
	var l problem.List
	scheme, rest, _ := strings.Cut(text, ":")
	text = settings.MaskURL(text)
	s := Spec{URL: text, Kind: strings.ToLower(scheme), Format: "text", Color: "auto"}
	if s.Kind == OTLP+"s" {
		s.Kind = OTLP
	}
	example, known := Examples[s.Kind]
	if !known {
		l.Add(Setting, text, "has no known kind: console, file, json or otlp", Examples[JSON])
		return s, l
	}
	// By hand and not with url.Parse: in file://logs/{logger}.log the first directory stands where a
	// URL has its host, and a host may neither hold a brace nor be case sensitive.
	place, query, _ := strings.Cut(strings.TrimPrefix(rest, "//"), "?")
	var err error
	if s.Place, err = url.PathUnescape(place); err != nil {
		l.Add(Setting, text, err.Error(), example)
	}
	switch s.Kind {
	case Console:
		if s.Place == "" {
			s.Place = "stderr"
		}
		if s.Place != "stderr" && s.Place != "stdout" {
			l.Add(Setting, text, fmt.Sprintf("writes to %q, which is neither stdout nor stderr", s.Place), example)
		}
	case OTLP:
		if err := s.setAddress(scheme, place); err != nil {
			l.Add(Setting, text, err.Error(), example)
		}
	case JSON:
		s.Format = "json"
		fallthrough
	default:
		if reason := checkPath(s.Place); reason != "" {
			l.Add(Setting, text, reason, example)
		}
	}
	values, err := url.ParseQuery(query)
	if err != nil {
		l.Add(Setting, text, "options: "+err.Error(), example)
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		o, known := options[key]
		switch {
		case !known:
			l.Add(Setting, text, fmt.Sprintf("option %q is not one of %s", key, optionsOf(s.Kind)), example)
			continue
		case !slices.Contains(o.kinds, s.Kind):
			l.Add(Setting, text, fmt.Sprintf("option %q has no meaning for %s", key, s.Kind), example)
			continue
		}
		for _, value := range values[key] {
			if value == "" { // set but empty means unset, as with every setting
				continue
			}
			if err := s.set(key, value); err != nil {
				l.Add(Setting, text, key+": "+err.Error(), o.example)
			}
		}
	}
	return s, l.Err()
}

func optionsOf(kind string) string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if slices.Contains(options[name].kinds, kind) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

// set reads the value of one option.
func (s *Spec) set(key, value string) (err error) {
	switch key {
	case "level":
		s.Filter.Level, err = record.ParseLevel(value)
	case "logger":
		err = addPatterns(&s.Filter.Loggers, value)
	case "app":
		err = addPatterns(&s.Filter.Apps, value)
	case "worker":
		err = addPatterns(&s.Filter.Workers, value)
	case "format":
		s.Format = value
	case "color":
		if s.Color = value; !slices.Contains([]string{"auto", "always", "never"}, value) {
			err = fmt.Errorf("%q is not one of auto, always, never", value)
		}
	case "rotate":
		err = setSize(&s.Files.Rotate, value)
	case "max_total":
		err = setSize(&s.Files.MaxTotal, value)
	case "every":
		err = setDuration(&s.Files.Every, value)
	case "max_age":
		err = setDuration(&s.Files.MaxAge, value)
	case "keep":
		if s.Files.Keep, err = strconv.Atoi(value); err != nil || s.Files.Keep < 0 {
			err = fmt.Errorf("%q is not a number of files", value)
		}
	case "header":
		name, content, ok := strings.Cut(value, ":")
		if !ok || name == "" {
			return errors.New("is not a name, a colon and a value")
		}
		if s.Header == nil {
			s.Header = http.Header{}
		}
		s.Header.Add(name, strings.TrimSpace(content))
	case "compress":
		s.Files.Compress, err = logdir.ParseCompression(value)
	}
	return err
}

// setAddress makes Place of an otlp URL.
func (s *Spec) setAddress(scheme, place string) error {
	u, err := url.Parse("http" + strings.ToLower(scheme)[len(OTLP):] + "://" + place)
	if err != nil || u.Hostname() == "" {
		return errors.New("names no server")
	}
	if u.User != nil {
		password, _ := u.User.Password()
		credentials := base64.StdEncoding.EncodeToString([]byte(u.User.Username() + ":" + password))
		s.Header = http.Header{"Authorization": {"Basic " + credentials}}
		u.User = nil
	}
	if strings.Trim(u.Path, "/") == "" {
		u.Path = "/v1/logs"
	}
	s.Place = u.String()
	return nil
}

// addPatterns collects patterns: several in one value, separated by commas, or the option several times.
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

// setDuration knows days and weeks beside what [time.ParseDuration] does: retention is thought of in them.
func setDuration(field *time.Duration, value string) (err error) {
	text := value
	for unit, hours := range map[string]float64{"d": 24, "w": 7 * 24} {
		if number, ok := strings.CutSuffix(value, unit); ok {
			n, _ := strconv.ParseFloat(number, 64) // 0 is refused below
			text = strconv.FormatFloat(n*hours, 'f', -1, 64) + "h"
		}
	}
	if *field, err = time.ParseDuration(text); err != nil || *field < time.Second {
		return fmt.Errorf("%q is not a duration of at least a second", value)
	}
	return nil
}
