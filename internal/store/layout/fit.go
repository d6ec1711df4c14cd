package layout

import (
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A Fit is whether a handler would have written a line to a certain file.
type Fit int

// The fits.
const (
	DoesNotFit Fit = iota // the line belongs in another file
	MayFit                // the line does not show the value of every placeholder
	Fits
)

// What a placeholder becomes if a record cannot go to its own file. No escaped name contains these.
// On Windows, a logger named like a device (con, aux) gets OverflowName too.
const (
	OverflowName    = "%other" // the handler has too many files
	CollisionMarker = "%also"  // follows the name, with a number, if another handler has that file
)

// FitOf reports whether the handler writes a line to the log with this name.
func (h FileHandler) FitOf(name string, line []byte) Fit {
	if !h.Matches(name) {
		return DoesNotFit
	}
	values := placeholderValues(line)
	parts := strings.Split(name, "/")
	fit := Fits
	for i, pattern := range strings.Split(h.Path, "/") {
		at := PlaceholderPattern.FindStringIndex(pattern)
		if at == nil {
			continue
		}
		inName := strings.TrimSuffix(parts[i][at[0]:], pattern[at[1]:])
		if before, number, ok := strings.Cut(inName, CollisionMarker); ok && allDigits(number) {
			inName = before
		}
		switch value, shown := values[pattern[at[0]:at[1]]]; {
		case inName == OverflowName && values != nil:
		case !shown:
			fit = MayFit
		case inName != EscapeName(value):
			return DoesNotFit
		}
	}
	return fit
}

const textName = `("(?:[^"\\]|\\.)*"|[^ "\[\]]*)`

// textHeadPattern matches the start of the standard text line, and captures its logger and worker.
var textHeadPattern = lazyregexp.New(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}(?:Z|[-+][\d:]+) ` +
	`(?:TRACE|DEBUG|INFO |WARN |ERROR|FATAL|PANIC) ` + textName + `\[` + textName + `\] `)

// placeholderValues returns the values that a stored line shows. It returns nil unless the line is a JSON record or has the
// standard text format, which lacks the app.
func placeholderValues(line []byte) map[string]string {
	if tail, ok := jsonline.ScanTrailer(line); ok && line[0] == '{' {
		values := map[string]string{"{app}": string(tail.App), "{worker}": string(tail.Worker)}
		if head, ok := jsonline.ScanHead(line); ok {
			values["{logger}"] = string(head.Logger)
		}
		return values
	}
	if m := textHeadPattern.FindStringSubmatch(string(line)); m != nil {
		return map[string]string{"{logger}": unquoteName(m[1]), "{worker}": unquoteName(m[2])}
	}
	return nil
}

func unquoteName(s string) string {
	if name, err := strconv.Unquote(s); err == nil && s[0] == '"' {
		return name
	}
	return s
}
