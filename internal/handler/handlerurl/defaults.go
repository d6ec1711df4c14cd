package handlerurl

import (
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/config/handler"
)

// WithDefaults returns the handlers that a list means for a log directory. The default handlers apply if the list has
// default://, or names neither a file nor a console. They come first, so that adding a JSON file does not change which is the log.
//
// A default:// that is invalid or repeated stays in the result, for the collector to report.
func WithDefaults(dir string, urls []string) []string {
	at := slices.IndexFunc(urls, hasTarget(handler.TargetDefaults))
	if at < 0 && slices.ContainsFunc(urls, hasTarget(handler.TargetFile, handler.TargetStdio)) {
		return urls
	}
	var options string
	if at >= 0 {
		if _, err := Parse(urls[at]); err == nil {
			_, options, _ = strings.Cut(urls[at], "?")
			urls = slices.Concat(urls[:at], urls[at+1:])
		}
	}
	var defaults []string
	for _, file := range []struct{ kind, name string }{{handler.JSON, "app.jsonl"}, {handler.File, "app.log"}} {
		if !writesFile(urls, dir, file.name) {
			defaults = append(defaults, withOptions(file.kind+"://"+escapeDir(dir)+"/"+file.name, options))
		}
	}
	if !slices.ContainsFunc(urls, hasTarget(handler.TargetStdio)) {
		defaults = append(defaults, withOptions("console://stderr?level=warn", options))
	}
	return append(defaults, urls...)
}

func hasTarget(targets ...handler.TargetKind) func(url string) bool {
	return func(url string) bool {
		kind, known := handler.KindOf(url)
		return known && slices.Contains(targets, kind.Target)
	}
}

// writesFile reports whether one of the handlers writes the file of this name in dir, however it spells the path.
func writesFile(urls []string, dir, name string) bool {
	dir, _ = filepath.Abs(dir) // the collector reports this error, and those below
	return slices.ContainsFunc(urls, func(url string) bool {
		s, _ := Parse(url)
		path, _ := RelativePath(dir, s.Destination)
		return s.WritesFiles() && path == name
	})
}

func escapeDir(dir string) string {
	dir = (&url.URL{Path: filepath.ToSlash(dir)}).EscapedPath()
	if strings.HasPrefix(dir, "~") { // a literal name from a program; do not expand it
		return "./" + dir
	}
	return dir
}

// withOptions appends to a default handler's URL those options of default:// that apply to it.
func withOptions(handlerURL, options string) string {
	kind, _ := handler.KindOf(handlerURL)
	for option := range strings.SplitSeq(options, "&") {
		key, _, _ := strings.Cut(option, "=")
		key, _ = url.QueryUnescape(key)
		o, _ := findOption(key)
		if !o.appliesTo(kind.Name) || key == "layout" && kind.DefaultFormat != "text" {
			continue
		}
		separator := "?"
		if strings.Contains(handlerURL, "?") {
			separator = "&"
		}
		handlerURL += separator + option
	}
	return handlerURL
}

// WithAbsolutePaths returns the URLs, which must be valid, with each relative path of a file resolved as [RelativePath] would
// in workDir.
func WithAbsolutePaths(workDir, logDir string, urls []string) []string {
	urls = slices.Clone(urls)
	for i, text := range urls {
		s, _ := Parse(text)
		if !s.WritesFiles() || filepath.IsAbs(s.Destination) || strings.HasPrefix(s.Destination, "/") {
			continue
		}
		base := workDir
		if startsAtLogDir(s.Destination, workDir, logDir) {
			base = logDir
		}
		scheme, rest, _ := strings.Cut(text, ":")
		urls[i] = scheme + "://" + strings.TrimSuffix(escapeDir(base), "/") + "/" + strings.TrimPrefix(rest, "//")
	}
	return urls
}
