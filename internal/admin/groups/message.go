package groups

import (
	"bytes"
	"cmp"
	"net/http"
	"regexp/syntax"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/format/recordtext"
	"github.com/logbraid/logbraid/internal/format/textline"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// Prefixes that precede the message in a line that a program has printed.
var (
	loguruPrefix = mustCompile(`^[^|\n]{0,80}\| [A-Z]+ *\| \S+:\d+ - `)    // Loguru's default format
	logrusPrefix = mustCompile(`^(?:WARN|ERRO|FATA|PANI)\[[^\]]*\] *`)     // logrus on a terminal
	levelPrefix  = mustCompile(`^.{0,80}?\b(?:WARN|ERROR|CRITICAL|FATAL)`) // any other

	// java.util.logging prints the time, class and method on a separate line.
	javaPrefix = mustCompile(`^.{0,80}\d:\d\d:\d\d(?: \S+){0,2} \S*[^:\s]\n(?:SEVERE|WARNING): `)
)

// reduceToMessage reduces a text line to what the program passed to its logger, so that it is grouped like a structured record.
func reduceToMessage(r *record.Record) {
	if reduceLogfmt(r) || reduceAccessLog(r) {
		return
	}
	if !strings.ContainsAny(r.Msg, "AE=") { // neither an upper-case level nor a key=value pair
		return
	}
	switch head := r.Msg[:min(len(r.Msg), 100)]; {
	case strings.Contains(head, "| ") && loguruPrefix.matches(r.Msg):
		r.Msg = r.Msg[len(loguruPrefix.FindString(r.Msg)):]
	case strings.IndexByte(head, '[') == len("WARN") && logrusPrefix.matches(head):
		r.Msg = r.Msg[len(logrusPrefix.FindString(head)):]
	case strings.Contains(r.Msg, "\n") && javaPrefix.matches(r.Msg):
		r.Msg = r.Msg[len(javaPrefix.FindString(r.Msg)):]
	case levelPrefix.matches(head) && !strings.Contains(r.Msg, "\n"):
		r.Msg = cmp.Or(recordtext.Split(r.Line).Msg, r.Msg) // a line of pairs alone has no other text
	}
	for _, key := range []string{" err=", " error="} { // after the message, as slog's default logger prints it
		if i := strings.Index(r.Msg, key); i > 0 {
			if p, _, ok := textline.CutPair([]byte(r.Msg[i+1:])); ok {
				r.Msg, r.Error = r.Msg[:i], string(p.Value())
			}
		}
	}
}

// reduceAccessLog reduces a line of a foreign access log file to its method and path. It skips records that logbraid stored,
// so that their groups do not change.
func reduceAccessLog(r *record.Record) bool {
	if r.App != reader.ExternalApp {
		return false
	}
	method, _ := r.Str("method")
	path, _ := r.Str("path")
	found := method != "" && strings.Contains(r.Msg, `"`+method+" "+path)
	if found {
		r.Msg = "request failed: " + method + " " + path
	}
	return found
}

// reduceLogfmt replaces a message in the text format of logrus or slog with the message, error and stack that it contains.
// It parses the line itself, because a stored record may hold it unparsed.
func reduceLogfmt(r *record.Record) bool {
	if !strings.Contains(r.Msg, "msg=") && !strings.Contains(r.Msg, "message=") && !strings.Contains(r.Msg, "event=") {
		return false
	}
	pairs := map[string]string{}
	for rest := []byte(r.Msg); len(rest) > 0; {
		p, after, ok := textline.CutPair(rest)
		switch {
		case ok:
			pairs[string(p.Key)], rest = string(p.Value()), after
		case len(pairs) == 0 && !bytes.Contains(rest, []byte("level=")):
			return false // a sentence with a pair in it
		default: // a prefix, such as a container's name
			_, rest, _ = bytes.Cut(rest, []byte(" "))
		}
	}
	if msg := cmp.Or(pairs["msg"], pairs["message"], pairs["event"]); msg != "" {
		r.Msg, r.Error, r.Stack = msg, cmp.Or(pairs["error"], pairs["err"], r.Error), cmp.Or(r.Stack, pairs["stack"])
		return true
	}
	return false
}

// stackOf returns a record's stack trace, wherever its logger has put it.
func stackOf(r *record.Record) string {
	if r.Stack != "" || !bytes.Contains(r.Line, []byte(`\n`)) {
		return r.Stack
	}
	stackKeys := []string{
		"exception", "exc_info", "stacktrace", "traceback", "exception.stacktrace", "err.stack", "error.stack",
		"error", "err", "msg",
	}
	for _, key := range stackKeys {
		if text, _ := r.Str(key); strings.Contains(text, "\n") {
			return text
		}
	}
	return ""
}

var (
	statusLabel = mustCompile(`(?i)(?:status|status[ _-]?code|\bcode|http(?:/[\d.]+)?|http ?error|response)(?: was| of)?[ :="'(\[]+$`)
	statusHint  = mustCompile(`\b(?i:returned|answered|responded|replied|said|(?:responded|failed) with|` +
		`error|20\d,? got|re(?:quest|sponse) failed):? \(?$|` +
		`(?:\b(?:GET|POST|PUT|PATCH|DELETE|HEAD) |https?://)\S+ (?:-> |failed: |got )?$`)
	receivedVerb     = mustCompile(`(?i)\b(?:got|received)(?: an?)? $`)
	numberTerminator = mustCompile(`^(?:$|[.,:;)](?: |$)| (?:for|from|on|in|after|at|[-(\d]))`)
)

// httpStatusOf returns the HTTP error status in a record, or 0. Unlike other numbers, a status identifies the problem.
func httpStatusOf(r *record.Record) int {
	if bytes.Contains(r.Line, []byte("status")) {
		statusKeys := []string{
			"status", "status_code", "statusCode", "http_status", "http.status_code", "http.response.status_code",
		}
		for _, key := range statusKeys {
			value, _ := r.Get(key)
			if n, _ := strconv.Atoi(strings.Trim(string(value), `"`)); 400 <= n && n < 600 {
				return n
			}
		}
	}
	for _, text := range []string{r.Error, r.Msg, lastLine(r.Stack), errorObjectOf(r)} {
		text = text[:min(len(text), 10*maxTextLen)]
		for _, at := range httpStatusOffsets(text) {
			before, after := text[max(0, at-maxTextLen):at], text[at+3:]
			n, _ := strconv.Atoi(text[at : at+3])
			if isHTTPStatus(n, before, after) {
				return n
			}
		}
	}
	return 0
}

// errorObjectOf returns the JSON of a record's error if that is an object, or "". The error's text lacks its numbers.
func errorObjectOf(r *record.Record) string {
	if !bytes.Contains(r.Line, []byte(`":{`)) {
		return ""
	}
	for _, key := range []string{"error", "err", "fields.error"} {
		if value, _ := r.Get(key); bytes.HasPrefix(value, []byte("{")) {
			return string(value)
		}
	}
	return ""
}

// isHTTPStatus reports whether the text before and after a number marks it as an HTTP status.
func isHTTPStatus(n int, before, after string) bool {
	phrase, rest := http.StatusText(n), strings.TrimLeft(after, " :(")
	switch {
	case statusLabel.matches(before), strings.HasPrefix(rest, "Client Error"), strings.HasPrefix(rest, "Server Error"):
		return true
	case phrase == "": // the weaker hints below count only for a known status
		return false
	case strings.HasPrefix(rest, phrase), numberTerminator.matches(after) && statusHint.matches(before):
		return true
	}
	return (strings.HasPrefix(after, " from ") || strings.HasPrefix(after, " response")) && receivedVerb.matches(before)
}

// httpStatusOffsets returns the offsets of the first ten numbers from 400 to 599 that are whole words.
func httpStatusOffsets(text string) (found []int) {
	inWord := func(i int) bool { return 0 <= i && i < len(text) && syntax.IsWordChar(rune(text[i])) }
	for i := 0; i+3 <= len(text) && len(found) < 10; i++ {
		inRange := text[i]-'4' <= 1 && text[i+1]-'0' <= 9 && text[i+2]-'0' <= 9 // a smaller byte wraps around
		if inRange && !inWord(i-1) && !inWord(i+3) {
			found = append(found, i)
		}
	}
	return found
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// fullText returns a record's whole description of the problem: its message, its error, and any errors named only in its
// stack.
func fullText(r *record.Record, o stackSummary) string {
	all := firstLine(r.Msg)
	add := func(separator, more string) {
		more = firstLine(more)
		if all == "" {
			all = more
		} else if !strings.Contains(all, more) {
			all += separator + more
		}
	}
	add(": ", r.Error)
	if r.Error == "" && o.fingerprint != "" {
		add(": ", errorLine(r.Stack, o.errorType))
	}
	add(", caused by ", errorLine(r.Stack, o.cause))
	return all
}

func firstLine(s string) string {
	s, _, _ = strings.Cut(strings.TrimSpace(s), "\n")
	return strings.TrimSpace(s[:min(len(s), 10*maxTextLen)])
}

// errorLine returns the rest of a stack from the last "errorType: " on, or "" if there is none.
func errorLine(stack, errorType string) string {
	if errorType == "" {
		return ""
	}
	if at := strings.LastIndex(stack, errorType+": "); at >= 0 {
		return stack[at:]
	}
	return ""
}
