// Package handler is the table of handler kinds: their URL schemes, their options, and what of a URL is secret.
//
// To add a destination, add a row to Kinds, implement export.Sink in a package below this one, and add it to the sinks in
// pkg/collector/handler_export.go. This package imports none of them, so that a worker can read its settings without linking them.
package handler

import (
	"slices"
	"strings"
)

// The names of the kinds.
const (
	File    = "file"    // one text line per record
	JSON    = "json"    // the records as they are
	Console = "console" // standard output or error
	OTLP    = "otlp"    // other systems, by the OpenTelemetry protocol
)

// A Target is what a URL names between its scheme and its options.
type Target int

// The targets.
const (
	Path   Target = iota // a file in the log directory
	Stream               // stdout or stderr
	Server               // an HTTP endpoint, fed from the committed log; the scheme plus "s" means TLS
)

// A Kind is one row of the table.
type Kind struct {
	Name     string // the URL's scheme
	Target   Target
	Format   string   // the default of the format option
	Options  []string // keys of the URL's query
	Endpoint string   // Server: the path for a URL that has none
	Example  string   // a URL that works
}

var (
	filterOptions = []string{"level", "logger", "app", "worker"}
	fileOptions   = withFilters("format", "rotate", "every", "keep", "max_age", "max_total", "compress")
	secretOptions = []string{"header"}
)

func withFilters(options ...string) []string { return slices.Concat(filterOptions, options) }

// Kinds lists every kind of handler.
var Kinds = []Kind{
	{Name: Console, Target: Stream, Format: "text", Options: withFilters("format", "color", "repeats"), Example: "console://stderr?level=warn"},
	{Name: File, Target: Path, Format: "text", Options: fileOptions, Example: "file:///var/log/etl/app.log?level=info&rotate=100MiB&keep=7"},
	{Name: JSON, Target: Path, Format: "json", Options: fileOptions, Example: "json://logs/app.jsonl"},
	{Name: OTLP, Target: Server, Format: "text", Options: withFilters("header"), Endpoint: "/v1/logs", Example: "otlp://127.0.0.1:4318/v1/logs"},
}

// KindOf returns the kind of a URL, or of a scheme alone.
func KindOf(url string) (Kind, bool) {
	scheme, _, _ := strings.Cut(strings.ToLower(url), ":")
	for _, k := range Kinds {
		if scheme == k.Name || k.Target == Server && scheme == k.Name+"s" {
			return k, true
		}
	}
	return Kind{}, false
}

// IsOption reports whether any kind has an option of this name.
func IsOption(key string) bool {
	return slices.ContainsFunc(Kinds, func(k Kind) bool { return slices.Contains(k.Options, key) })
}
