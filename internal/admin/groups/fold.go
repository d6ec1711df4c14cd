package groups

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// placeholder is the placeholder for a value, which differs between the records of a group.
const placeholder = "#"

// maxTextLen is how many bytes of a message are compared.
const maxTextLen = 300

// foldedWords returns the folded words of a record's message and error.
func foldedWords(r *record.Record) []string {
	text := fold(nil, normalizePytestID(r.Msg))
	if r.Error != "" && !strings.Contains(r.Msg, r.Error) {
		if len(text) > 0 {
			text = append(text, ':')
		}
		text = fold(text, r.Error)
	}
	words := trimTimeAndLevel(strings.Split(string(text), " "))
	if len(words) == 1 && words[0] == placeholder && strings.Contains(r.Msg, `"`) { // the quotes hold the message, not a value
		return foldedWords(&record.Record{Msg: strings.ReplaceAll(r.Msg, `"`, "")})
	}
	for i := range words {
		if words[i] == anyWord { // a banner such as "* * *" must not match other messages
			words[i] = placeholder
		}
	}
	return words
}

// normalizePytestID splits the test name off pytest's "FAILED tests/test_a.py::test_sum[2]". Otherwise it would be folded together
// with the path. The cases of a parametrized test stay in one group.
func normalizePytestID(msg string) string {
	if !strings.HasPrefix(msg, "FAILED ") || !strings.Contains(msg, ".py::") {
		return msg
	}
	id, reason, _ := strings.Cut(msg, " - ")
	id, _, _ = strings.Cut(id, "[")
	return strings.ReplaceAll(id, "::", " ") + " " + reason
}

// errorType returns the error type from a field such as error_type, or else a name such as KeyError in the record's text.
func errorType(r *record.Record) string {
	if bytes.Contains(r.Line, []byte(`type"`)) {
		for _, key := range []string{"error_type", "error.type", "exception.type", "exc_type"} {
			if name, ok := r.Str(key); ok {
				return name
			}
		}
	}
	stack := strings.TrimSpace(r.Stack)
	if strings.HasPrefix(stack, "Traceback") { // Python prints the type last, other languages first
		stack = lastLine(stack)
	}
	stack, _, _ = strings.Cut(stack, "\n")
	for _, text := range []string{r.Error, r.Msg, stack} {
		if !strings.Contains(text, "Error") && !strings.Contains(text, "Exception") {
			continue
		}
		for word := range strings.FieldsFuncSeq(text[:min(len(text), maxTextLen)], func(c rune) bool { return !unicode.IsLetter(c) }) {
			if isErrorName(word) {
				return word
			}
		}
	}
	return ""
}

// isErrorName reports whether a word is a specific type name such as KeyError or IOException.
func isErrorName(word string) bool {
	if word == "Error" || word == "Exception" {
		return false
	}
	return strings.HasSuffix(word, "Error") || strings.HasSuffix(word, "Exception")
}

// trimTimeAndLevel removes a leading time and level from a line that another program printed. The record has both as fields.
func trimTimeAndLevel(words []string) []string {
	for i, word := range words[:len(words)-1] {
		word = strings.Trim(word, "[]():-|")
		if isLevel(word) {
			return words[i+1:]
		}
		if strings.Trim(word, placeholder+"TZ,.") != "" {
			break
		}
	}
	if len(words) > 2 && words[0] == placeholder && words[1] == placeholder { // a date and a time
		return words[2:]
	}
	return words
}

func isLevel(word string) bool {
	if len(word) < 4 || word != strings.ToUpper(word) {
		return false
	}
	_, err := record.ParseLevel(word)
	return err == nil
}

// fold appends the words of the first line of text to dst, separated by single spaces. It replaces values with #: numbers,
// IDs, addresses, paths, quoted text, and anything after a '='.
//
//	connect to 10.0.0.7:443: timeout after 5000 ms   ->  connect to #: timeout after # ms
//	cannot open "orders.csv" (worker w3)             ->  cannot open # (worker w#)
func fold(dst []byte, text string) []byte {
	text, _, _ = strings.Cut(strings.TrimSpace(text), "\n")
	begin := len(dst)
	for word := range strings.FieldsSeq(foldQuoted(text[:min(len(text), 10*maxTextLen)])) {
		if len(dst) > 0 {
			dst = append(dst, ' ')
		}
		if isPlainWord(word) && len(dst)+len(word) <= begin+maxTextLen {
			dst = append(dst, word...)
			continue
		}
		// Brackets and commas around a word are not part of it.
		rest := strings.TrimLeft(word, "([{<,;")
		core := strings.TrimRight(rest, ")]}>,;:.!?")
		dst = append(dst, word[:len(word)-len(rest)]...)
		dst = append(append(dst, foldWord(core)...), rest[len(core):]...)
		if bytes.HasSuffix(dst, []byte(" #, #, #,")) || bytes.HasSuffix(dst, []byte(" # # # #")) {
			// Collapse a long list, so that it is not truncated.
			dst = dst[:bytes.LastIndexByte(dst, ' ')]
		}
		if len(dst) > begin+maxTextLen { // truncate after folding, so that a longer value does not move the cut
			return bytes.ToValidUTF8(dst[:begin+maxTextLen], nil)
		}
	}
	return dst
}

// isPlainWord reports whether a word has only ASCII letters and cannot be a hexadecimal ID. Most words are plain and need no
// folding.
func isPlainWord(word string) bool {
	hex := len(word) >= 6
	for _, c := range []byte(word) {
		if (c|0x20)-'a' > 'z'-'a' {
			return false
		}
		hex = hex && 'a' <= c && c <= 'f'
	}
	return !hex
}

// opensQuote reports whether text[i] can start a quotation. A single quote after a letter is an apostrophe.
func opensQuote(text string, i int) bool {
	if text[i] == '\'' {
		return i == 0 || !isLetterByte(text[i-1])
	}
	return text[i] == '"' || text[i] == '`'
}

// foldQuoted replaces quoted text with #.
func foldQuoted(text string) string {
	for i := 0; i < len(text); i++ {
		if !opensQuote(text, i) {
			continue
		}
		for end := i + 1; end < len(text); end++ {
			if text[end] == '\\' {
				end++
			} else if text[end] == text[i] {
				return text[:i] + placeholder + foldQuoted(text[end+1:])
			}
		}
	}
	return text
}

// foldWord replaces the values in one word with #.
func foldWord(word string) string {
	if strings.Contains(word, "://") || strings.Contains(word, "@") || isPath(word) {
		return placeholder
	}
	if key, value, ok := strings.Cut(word, "="); ok && key != "" && value != "" {
		return foldWord(key) + "=" + placeholder
	}
	if len(word) >= 6 && strings.Trim(word, "0123456789abcdef") == "" {
		return placeholder // an ID, possibly without any digit
	}
	if strings.IndexFunc(word, func(r rune) bool { return r >= utf8.RuneSelf && r != 'µ' }) >= 0 {
		return digits.ReplaceAllString(word, placeholder) // some languages have no spaces between their words
	}
	first := strings.IndexAny(word, "0123456789")
	switch {
	case first < 0:
		return word
	case strings.HasSuffix(word, "%"):
		return placeholder + "%"
	case strings.Trim(word[:first], "abcdefghijklmnopqrstuvwxyz") == "" && strings.Trim(word[first:], "0123456789") == "":
		return word[:first] + placeholder // w3, x509
	}
	return placeholder // a number with a sign or a unit, an ID, a time, an address
}

var digits = lazyregexp.New(`[0-9][0-9.]*`)

func isPath(word string) bool {
	slashes := strings.Count(word, "/")
	if slashes == 1 && (word[0] == '/' || strings.ContainsAny(word, ".~")) { // but not "read/write"
		return true
	}
	return slashes > 1 || strings.Contains(word, `:\`)
}

// isLetterByte reports whether c is an ASCII letter or part of a non-ASCII character.
func isLetterByte(c byte) bool {
	lower := c | 0x20
	return 'a' <= lower && lower <= 'z' || c >= utf8.RuneSelf
}

const (
	dayOrMonth = `(?i:(?:mon|tues|wednes|thurs|fri|satur|sun)day|` +
		`january|february|april|june|july|august|september|october|november|december)|` +
		`Mon|Tues?|Wed|Thu(?:rs)?|Fri|Sat|Sun|Jan|Feb|Mar(?:ch)?|Apr|May|Jun|Jul|Aug|Sept?|Oct|Nov|Dec`
	unit = `[nuµm]?s|m|h|d|(?:nano|micro|milli|m)?sec(?:ond)?s?|min(?:ute)?s?|hours?|hrs?|days?|weeks?|months?|years?|` +
		`(?i:(?:[kmgtp]i?)?(?:b|bytes?|bits?|bps)(?:/s)?|[ap]m)`
	noun   = `row|item|record|file|error|attempt|time|line|column|field|job|task|message|worker|key|id`
	plural = `(?:row|item|record|file|line|column|field|job|task|worker|key|id|\p{Ll}+[^se ]s|` +
		`tables|names|values|quotes|prices|types|pages|nodes|services|packages|modules|entries|dependencies|missing)`
	listItem = `[\pL#_.-]+`
	// notVerb matches an item that does not end in -ing or -ed. It keeps "for db, retrying" from being read as a list.
	notVerb = `[\pL#_.-]*(?:[^\PLgd]|#|[^\PLn]g|[^\PLe]d)`
)

// rewriteRules remove the remaining differences between folded texts of one message. They apply in order, in a single pass.
var rewriteRules = []struct {
	match *fastRegexp
	with  string
}{
	{mustCompile(`\b(?:` + dayOrMonth + `)\b`), "#"},
	{mustCompile(`# (?:` + unit + `)\b`), "#"},
	{mustCompile(`\b(` + noun + `)s\b`), "$1"},
	{mustCompile(`#(?:(?:,? (?:and |or )?)\p{Ll}*#)+`), "#"},
	{mustCompile(`\b\p{Ll}#`), "#"},
	// Lists. A single word in brackets or after a colon is a tag or a reason, unless a plural noun precedes it.
	{mustCompile(`(^|[ (=])(?:\[[^\[\]]*,[^\[\]]*(?:\]|$)|\[\]|\{[^{}]*\})`), "$1[#]"},
	{mustCompile(`( )\[\p{Ll}[\pL#_.-]*(?: ` + listItem + `)+\]`), "$1[#]"},
	{mustCompile(`\b(` + plural + `:? )\[[^\[\]:]*\]`), "$1[#]"},
	{mustCompile(`\b((?:missing|unknown|unexpected|invalid|required|duplicate) ` + plural + `:? )` +
		listItem + `(?:, ?` + listItem + `)*$`), "$1#"},
	// anyWord also matches a list of one.
	{mustCompile(`\b(` + plural + `: )` + listItem + `(?:(?:, ?| and )` + listItem + `)+$`), "$1" + anyWord},
	{mustCompile(`\b((?:for|from|in|of|on|to) )` +
		`(?:` + listItem + `(?:, ` + listItem + `){2,}(?:,? and ` + listItem + `)?` +
		`|[A-Z][A-Z.-]+(?:, [A-Z][A-Z.-]+)+)( |$)`),
		"$1" + anyWord + "$2"},
	{mustCompile(`\b((?:for|of) )` + listItem + `, ` + notVerb + `$`), "$1" + anyWord},
	{mustCompile(`(: )[A-Z][A-Z.-]+(?:, [A-Z][A-Z.-]+)+$`), "$1" + anyWord},
	{mustCompile(listItem + `(?:, ` + listItem + `){2,}(?:,? (?:and|or) ` + listItem + `)?`), "#"},
	{mustCompile(`\(#,?\)`), "(#)"},
}

// normalize returns the words by which a folded text is compared. They omit weekdays, months, units and the length of lists.
func normalize(folded string) []string {
	for _, r := range rewriteRules {
		if r.match.matches(folded) {
			folded = r.match.ReplaceAllString(folded, r.with)
		}
	}
	return strings.Split(folded, " ")
}

// generalize returns a text that covers both a and b: the words that they share, in order, and anyWord for the rest.
func generalize(a, b []string) (both []string) {
	for _, word := range a {
		i := slices.Index(b, word)
		if i != 0 {
			both = append(both, anyWord)
		}
		if i >= 0 {
			both, b = append(both, word), b[i+1:]
		}
	}
	if len(b) > 0 {
		both = append(both, anyWord)
	}
	return slices.CompactFunc(both, func(x, y string) bool { return x == anyWord && y == anyWord })
}

// A fastRegexp is a regular expression that runs on every record. Package regexp takes microseconds to find no match; a DFA
// takes a tenth of that.
type fastRegexp struct {
	lazyregexp.Regexp
	matchers sync.Pool // a DFA is not safe for concurrent use
}

func mustCompile(text string) *fastRegexp {
	e := &fastRegexp{Regexp: lazyregexp.New(text)}
	e.matchers.New = func() any { return filter.FastMatchFunc(e.Compiled()) }
	return e
}

// matches is a faster MatchString.
func (r *fastRegexp) matches(text string) bool {
	match := r.matchers.Get()
	defer r.matchers.Put(match)
	return match.(func([]byte) bool)(jsonline.UnsafeBytes(text))
}
