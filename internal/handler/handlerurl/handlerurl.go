// Package handlerurl parses handler URLs. A URL specifies a destination, a filter and a format. docs/reference/handlers.md
// lists the options.
//
//	console://stderr?level=warn&color=auto
//	file:///var/log/etl/app.log?level=info&rotate=100MiB&every=24h&keep=7
//	json:///var/log/etl/trades.jsonl?logger=trades.*
//	json://logs/{logger}.jsonl
//	otlp://127.0.0.1:9428/insert/opentelemetry/v1/logs
package handlerurl

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/config/handler"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// EnvVar is the variable in which users give handler URLs. Problems are reported under this name.
const EnvVar = "LOGBRAID_HANDLERS"

// A Spec is a parsed and validated handler URL.
type Spec struct {
	URL         string // as given, with secrets redacted
	Kind        string
	Destination string // console: "stdout" or "stderr"; otlp: the URL to post to; else the file's path, with its placeholders
	Filter      record.Filter
	Format      string             // "text", "json", or the name of a formatter that the program has registered
	Color       string             // console: "auto", "always" or "never"
	FileOptions logdir.FileOptions // rotation and retention
	Header      http.Header        // otlp: sent with each request

	ShowRepeats bool // console: do not fold repeated records on a terminal

	IgnoredOptions []string // keys of [DeprecatedOptions] that the URL has
}

// TargetKind returns the kind of the handler's Destination.
func (s Spec) TargetKind() handler.TargetKind {
	kind, _ := handler.KindOf(s.Kind)
	return kind.Target
}

// WritesFiles reports whether Destination is a path.
func (s Spec) WritesFiles() bool { return s.TargetKind() == handler.TargetFile }

// IsSingleJSONFile reports whether the handler writes one JSON file, which exports and alerts can follow.
func (s Spec) IsSingleJSONFile() bool {
	return s.Kind == handler.JSON && s.Format == "json" && !HasPlaceholders(s.Destination)
}

// IsFullJSONLogAt reports whether the handler writes a single JSON file and gets every record at a level and above.
func (s Spec) IsFullJSONLogAt(level record.Level) bool {
	f := s.Filter
	return s.IsSingleJSONFile() && f.Level <= max(level, record.Trace) && len(f.Loggers)+len(f.Apps)+len(f.Workers) == 0
}

// WithDefaults adds the default handlers of a log directory, unless urls name a file or a console.
func WithDefaults(dir string, urls []string) []string {
	for _, u := range urls {
		if kind, known := handler.KindOf(u); known && kind.Target != handler.TargetServer {
			return urls
		}
	}
	dir = (&url.URL{Path: filepath.ToSlash(dir)}).EscapedPath()
	if strings.HasPrefix(dir, "~") { // a literal name from a program; do not expand it
		dir = "./" + dir
	}
	return append([]string{"json://" + dir + "/app.jsonl", "file://" + dir + "/app.log", "console://stderr?level=warn"}, urls...)
}

// exampleOptionValues has a valid value for each option. A new option also needs a case in set and a row in docs/reference/handlers.md.
var exampleOptionValues = map[string]string{
	"level": "warn", "logger": "trades.*", "app": "etl", "worker": "w1,w2", "format": "text", "color": "auto", "repeats": "all",
	"rotate": "100MiB", "every": "24h", "keep": "7", "max_age": "30d", "max_total": "10GiB", "compress": "zstd",
	"header": "api-key:secret",
}

// Parse parses a handler URL. It opens no file. The error is a problem.List of all problems, and contains no secret.
func Parse(text string) (Spec, error) {
	var l problem.List
	kind, known := handler.KindOf(text)
	s := Spec{URL: handler.Redact(text), Kind: kind.Name, Format: kind.DefaultFormat, Color: "auto"}
	switch {
	case !known:
		var names []string
		for _, k := range handler.Kinds {
			names = append(names, k.Name)
		}
		reason := "has no known kind: " + strings.Join(names[:len(names)-1], ", ") + " or " + names[len(names)-1]
		if s.URL == handler.Redacted {
			reason += "; a space separates handlers, so write one inside a URL as %20"
		}
		l.Add(EnvVar, s.URL, reason, "json://logs/app.jsonl")
		return s, l
	case handler.SecondURLIndex(text) > 0:
		l.Add(EnvVar, s.URL, "holds two URLs; repeat the flag for each, or separate them with a space in the variable", kind.Example)
		return s, l
	}
	// Split by hand rather than with url.Parse: in file://logs/{logger}.log the first directory is in the host position, and
	// a host cannot contain braces and is not case-sensitive.
	scheme, rest, _ := strings.Cut(text, ":")
	destination, query, _ := strings.Cut(strings.TrimPrefix(rest, "//"), "?")
	var err error
	switch kind.Target {
	case handler.TargetFile:
		err = s.setPath(destination)
	case handler.TargetServer:
		err = s.setAddress(kind, scheme, destination)
	case handler.TargetStdio:
		s.Destination = cmp.Or(destination, "stderr")
		if s.Destination != "stderr" && s.Destination != "stdout" {
			err = fmt.Errorf("writes to %q, which is neither stdout nor stderr", s.Destination)
		}
	}
	if err != nil {
		l.Add(EnvVar, s.URL, err.Error(), kind.Example)
	}
	s.setOptions(kind, query, &l)
	return s, l.Err()
}

func (s *Spec) setPath(destination string) (err error) {
	s.Destination, err = url.PathUnescape(destination)
	if err != nil {
		return err
	}
	if strings.HasPrefix(s.Destination, "~/") {
		dir, name := path.Split(s.Destination)
		dir, err = settings.ExpandPath(dir)
		if err != nil {
			return err
		}
		s.Destination = filepath.ToSlash(dir) + name
	}
	if reason := checkPath(s.Destination); reason != "" {
		return errors.New(reason)
	}
	return nil
}

// setOptions parses a URL's query. A problem quotes only text that the redacted URL shows.
func (s *Spec) setOptions(kind handler.Kind, query string, l *problem.List) {
	values, err := url.ParseQuery(query)
	if err != nil {
		l.Add(EnvVar, s.URL, "options: write % as %25 and ; as %3B", kind.Example)
	}
	_, redacted, _ := strings.Cut(s.URL, "?")
	shown, _ := url.ParseQuery(redacted)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		switch {
		case DeprecatedOptions[key] != "" && kind.Target == handler.TargetFile:
			s.IgnoredOptions = append(s.IgnoredOptions, key)
			continue
		case !handler.IsOption(key):
			if !shown.Has(key) {
				key = handler.Redacted
			}
			names := strings.Join(slices.Sorted(slices.Values(kind.Options)), ", ")
			l.Add(EnvVar, s.URL, fmt.Sprintf("option %q is not one of %s", key, names), kind.Example)
			continue
		case !slices.Contains(kind.Options, key):
			l.Add(EnvVar, s.URL, fmt.Sprintf("option %q has no meaning for %s", key, s.Kind), kind.Example)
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
	if f.MaxAge > 0 && HasPlaceholders(s.Destination) { // such a handler rotates its idle files
		return nil
	}
	for _, option := range []struct {
		name string
		set  bool
	}{
		{"keep", f.KeepFiles > 0},
		{"max_age", f.MaxAge > 0},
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

// setAddress sets Destination to the http or https URL of a TargetServer. Its errors quote no part of the URL.
func (s *Spec) setAddress(kind handler.Kind, scheme, destination string) error {
	u, err := url.Parse("http" + strings.ToLower(scheme)[len(kind.Name):] + "://" + destination)
	switch {
	case err != nil && strings.Contains(destination, "@"), err == nil && strings.Contains(u.EscapedPath()+u.Fragment, "@"):
		// Taken literally, the user name would become the host, and part of the password would be sent to it as the path.
		return errors.New("names no server: percent-encode / ? # % and space in a password (%2F %3F %23 %25 %20), and @ in a path (%40)")
	case err != nil || u.Hostname() == "" || strings.ContainsAny(u.Host, "&=;,"):
		return errors.New("names no server")
	case strings.Contains(u.Path+u.Fragment, "header="):
		return errors.New("has options that do not begin with ?")
	}
	if u.User != nil {
		password, _ := u.User.Password()
		credentials := base64.StdEncoding.EncodeToString([]byte(u.User.Username() + ":" + password))
		s.Header = http.Header{"Authorization": {"Basic " + credentials}}
		u.User = nil
	}
	if strings.Trim(u.Path, "/") == "" {
		u.Path = kind.DefaultPath
	}
	s.Destination = u.String()
	return nil
}

// headerPattern is a field name (a token of RFC 9110), a colon, and a value without control characters.
var headerPattern = lazyregexp.New("^([\\w!#$%&'*+.^`|~-]+):\\s*([^\\x00-\\x08\\x0a-\\x1f\\x7f]*?)\\s*$")

var errHeader = errors.New("is not NAME:VALUE")

func (s *Spec) addHeader(text string) error {
	m := headerPattern.FindStringSubmatch(text)
	if m == nil {
		return errHeader
	}
	if s.Header == nil {
		s.Header = http.Header{}
	}
	s.Header.Add(m[1], m[2])
	return nil
}

// BestJSONHandler returns the index of the JSON handler from which to read the records at a level and above. It chooses the first
// handler that gets all of them. Failing that, it prefers one without logger, app or worker filters, and then the lowest
// level. It returns -1 if no handler writes a single JSON file.
//
// The file for record.Trace is "the log": the collector records its name in the directory, for layout.FindMainLog.
func BestJSONHandler(handlers []Spec, level record.Level) (index int) {
	if i := slices.IndexFunc(handlers, func(h Spec) bool { return h.IsFullJSONLogAt(level) }); i >= 0 {
		return i
	}
	index = -1
	var best Spec
	for i, h := range handlers {
		all, bestAll := h.IsFullJSONLogAt(record.Panic), best.IsFullJSONLogAt(record.Panic)
		lessFiltered := all && !bestAll
		lowerLevel := all == bestAll && h.Filter.Level < best.Filter.Level
		better := index < 0 || lessFiltered || lowerLevel
		if h.IsSingleJSONFile() && better {
			index, best = i, h
		}
	}
	return index
}
