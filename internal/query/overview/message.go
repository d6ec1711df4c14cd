package overview

import (
	"bytes"
	"cmp"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/format/textline"
	"github.com/logbraid/logbraid/pkg/record"
)

// textHead finds a level near the beginning of a line that a program has printed. The first form is logrus's on a terminal.
var textHead = regexp.MustCompile(`^(?:(?:WARN|ERRO|FATA|PANI)\[[^\]]*\] *()|.{0,80}?\b(?:WARN|ERROR|CRITICAL|FATAL))`)

// loguruHead is Loguru's default format up to the message.
var loguruHead = regexp.MustCompile(`^[^|\n]{0,80}\| [A-Z]+ *\| \S+:\d+ - `)

// unwrap reduces a line of text to what the program has passed to its logger, so that it groups as a structured record would.
func unwrap(r *record.Record) {
	if unwrapLogfmt(r) {
		return
	}
	if !strings.ContainsAny(r.Msg, "AE=") { // no level in capitals, no pair
		return
	}
	if head := loguruHead.FindString(r.Msg); head != "" {
		r.Msg = r.Msg[len(head):]
	} else if at := textHead.FindStringSubmatchIndex(r.Msg[:min(len(r.Msg), 100)]); at != nil && at[2] >= 0 {
		r.Msg = r.Msg[at[2]:]
	} else if at != nil && !strings.Contains(r.Msg, "\n") {
		r.Msg = record.SplitText(r.Line).Msg
	}
	for _, key := range []string{" err=", " error="} { // behind the message, as slog's default logger prints it
		if i := strings.Index(r.Msg, key); i > 0 {
			if p, _, ok := textline.CutPair([]byte(r.Msg[i+1:])); ok {
				r.Msg, r.Error = r.Msg[:i], string(p.Value())
			}
		}
	}
}

// unwrapLogfmt replaces a message that is a line of logrus's or slog's text output by the message, error and stack in it. It
// reads the line, not the record's fields, which older logs lack.
func unwrapLogfmt(r *record.Record) bool {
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
	for _, key := range []string{"exception", "exc_info", "stacktrace", "traceback", "exception.stacktrace", "err.stack", "error.stack", "error", "msg"} {
		if text, _ := r.Str(key); strings.Contains(text, "\n") {
			return text
		}
	}
	return ""
}

var (
	statusNumber = regexp.MustCompile(`\b[45]\d\d\b`)
	namesStatus  = regexp.MustCompile(`(?i)(?:status|status[ _-]?code|\bcode|http(?:/[\d.]+)?|http ?error|response)(?: was| of)?[ :="'(\[]+$`)
	hintsStatus  = regexp.MustCompile(`\b(?i:returned|answered|responded|replied|said|(?:responded|failed) with|error|20\d,? got|re(?:quest|sponse) failed):? \(?$|` +
		`(?:\b(?:GET|POST|PUT|PATCH|DELETE|HEAD) |https?://)\S+ (?:-> |failed: |got )?$`)
	gotStatus  = regexp.MustCompile(`(?i)\b(?:got|received)(?: an?)? $`)
	endsNumber = regexp.MustCompile(`^(?:$|[.,:;)](?: |$)| (?:for|from|on|in|after|at|[-(\d]))`)
)

// statusOf returns the HTTP error status that a record names, or 0. Unlike other numbers it says what went wrong.
func statusOf(r *record.Record) int {
	if bytes.Contains(r.Line, []byte("status")) {
		for _, key := range []string{"status", "status_code", "statusCode", "http_status", "http.status_code", "http.response.status_code"} {
			value, _ := r.Get(key)
			if n, _ := strconv.Atoi(strings.Trim(string(value), `"`)); 400 <= n && n < 600 {
				return n
			}
		}
	}
	for _, text := range []string{r.Error, r.Msg, lastLine(r.Stack)} {
		if text = text[:min(len(text), 10*maxText)]; !strings.ContainsAny(text, "45") {
			continue
		}
		for _, at := range statusNumber.FindAllStringIndex(text, 10) {
			before, after := text[max(0, at[0]-maxText):at[0]], text[at[1]:]
			n, _ := strconv.Atoi(text[at[0]:at[1]])
			phrase, rest := http.StatusText(n), strings.TrimLeft(after, " :(")
			if namesStatus.MatchString(before) || strings.HasPrefix(rest, "Client Error") || strings.HasPrefix(rest, "Server Error") ||
				phrase != "" && (strings.HasPrefix(rest, phrase) || endsNumber.MatchString(after) && hintsStatus.MatchString(before) ||
					(strings.HasPrefix(after, " from ") || strings.HasPrefix(after, " response")) && gotStatus.MatchString(before)) {
				return n
			}
		}
	}
	return 0
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}
