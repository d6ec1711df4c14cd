package encode

import (
	"encoding/json"
	"math"
	"net/netip"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A passwordScanner finds the passwords of the URLs in a text. It cannot go by the grammar of URLs: a password that
// was not escaped breaks its URL, and that is when an error quotes it.
//
// A password reaches from "//user:" to the last @ before white space, a closing quote or the next URL. So
// http://host:port/@name becomes http://host:xxxxx@name, since "port" is no number.
// Some are missed: pg://app:1234/abc@db reads as a port, and an unquoted pg://app:two words@db ends at the space. An
// error of url.Parse can reveal part of a password such as a@b^#c.
type passwordScanner struct {
	text       string
	pos        int
	hasAt      bool // text contains an @
	firstQuote int  // index of the first double quote, or -1

	validated, valid bool // see isJSON
}

// isJSON reports whether the whole text is JSON. Few texts need the answer.
func (s *passwordScanner) isJSON() bool {
	if !s.validated {
		s.valid = json.Valid(jsonline.UnsafeBytes(s.text))
		s.validated = true
	}
	return s.valid
}

// next returns the bounds of the next password.
func (s *passwordScanner) next() (start, end int, found bool) {
	for {
		slashes := strings.Index(s.text[s.pos:], "//")
		if slashes < 0 {
			return 0, 0, false
		}
		slashes += s.pos
		s.pos = slashes + 1
		quote := quoteBeforeScheme(s.text[:slashes])
		if !s.hasAt && !quote.followsParse {
			continue
		}
		user, ok := cutUser(s.text[slashes+len("//"):])
		if !ok {
			continue
		}
		start = slashes + len("//") + len(user) + len(":")
		rest := s.text[start:]
		if isDrivePath(s.text[:slashes], user, rest) {
			continue
		}
		length := -1
		if rejected, ok := quote.rejectedURL(rest); ok {
			length = rejectedPasswordLen(user, rejected)
		} else if after, ok := cutPort(user, rest); !ok || !endsAddress(after) {
			length = s.scanPassword(start, quote)
		}
		if length >= 0 {
			s.pos = start + length
			return start, s.pos, true
		}
	}
}

// isDrivePath reports whether before//user:rest is a Windows path in a URL, such as file://C:/Users or webpack:///C:/app.
func isDrivePath(before, user, rest string) bool {
	afterEmptyHost := strings.HasSuffix(before, "/") && len(user) == 1 && isLetter(user[0])
	return startsWithAny(rest, `/\`) && (afterEmptyHost || strings.HasSuffix(before, "file:"))
}

// scanPassword returns the length of the password at start, or -1. It reaches to the last @ of its word. In a quoted
// URL, that may be a later word.
func (s *passwordScanner) scanPassword(start int, quote openingQuote) int {
	rest := s.text[start:]
	mayBeInString := 0 <= s.firstQuote && s.firstQuote < start
	length := -1
	hasSpace := false
	for i := range len(rest) {
		s.pos = start + i // a word without a password is not scanned again for each // in it
		found := length >= 0
		ends := false
		switch c := rest[i]; c {
		case '@':
			ends = isDigest(rest[i:]) || found && hostPattern.MatchString(rest[length+1:i])
			if !ends {
				length = i
			}
		case ' ', '\t':
			ends = found || i == 0 || quote.char == 0
			hasSpace = true
		case '\n', '\r':
			ends = true
		case '"':
			closes := found || !isInnerQuote(rest[:i], quote.backslashes)
			ends = mayBeInString && closes && mayFollowString(rest[i+1:])
		case '\'', '`':
			ends = c == quote.char && (hasSpace || strings.HasPrefix(strings.TrimLeft(rest[i+1:], ",:)]}"), " "))
		case ':':
			ends = (found || hasSpace) && strings.HasPrefix(rest[i:], "://")
		}
		if ends {
			break
		}
	}
	return length
}

// hostPattern matches the text between two @ if it begins with the URL's host, and so is not a part of the password.
var hostPattern = lazyregexp.New(`^(` +
	`(localhost|[\w.-]+\.[a-z]{2,}|\d+(\.\d+){3}|[\w.\[\]:-]+:\d{2,5})[/?#,;|')>\\]` + // no ordinary word
	`|[\w.-]+(/$|/[\w./-]*\?[\w.-]+=|\\+[nr])` + // before /@name, a query or an escaped line break
	`|[a-z][a-z\d-]+((/[\w.-]+)+/$|[\w./-]*[,;][a-z_]{2,}=)` + // before /path/@name or the next key=value
	`)`)

// rejectedPasswordLen returns the length of the password in a URL that url.Parse has rejected, or -1. rest is the URL
// after "user:".
func rejectedPasswordLen(user, rest string) int {
	if after, ok := cutPort(user, rest); ok && (after == "" || startsWithAny(after, "/?#")) {
		return -1
	}
	at := strings.LastIndexByte(rest, '@')
	if at >= 0 && isDigest(rest[at:]) {
		return strings.LastIndexByte(rest[:at], '@')
	}
	if at < 0 && !isLocalhostOrIP(user) {
		return len(rest) // url.Parse quotes the URL only up to a #, which may be in the password
	}
	return at
}

// cutUser returns the text before the first colon of an authority. That is a user or a host.
func cutUser(authority string) (user string, ok bool) {
	for i := range len(authority) {
		switch authority[i] {
		case ':':
			return authority[:i], true
		case '/', '?', '#', '[', '"', '<', '>', '|', ' ', '\t', '\n', '\r':
			return "", false
		case '\\':
			if strings.HasPrefix(authority[i:], `\n`) {
				return "", false
			}
		}
	}
	return "", false
}

// cutPort returns text without the port of host at its start, and without further ",host:port" of a cluster.
func cutPort(host, text string) (after string, ok bool) {
	after = strings.TrimLeft(text, "0123456789")
	port, err := strconv.Atoi(text[:len(text)-len(after)])
	if err != nil || port > math.MaxUint16 {
		return "", false
	}
	if strings.HasPrefix(after, ",") {
		after = after[len(moreHostsPattern.FindString(after)):]
	}
	return after, port >= 10 || isLocalhostOrIP(host) // far more passwords begin with one digit than ports have one
}

var moreHostsPattern = lazyregexp.New(`^(,[\w.-]+:\d+)*(,[a-z]+:)?`)

// endsAddress reports whether the text after a number shows that to be a port.
func endsAddress(after string) bool {
	after = strings.TrimLeft(after, ".,:;)'")
	if escaped := strings.TrimLeft(after, `\`); escaped != after {
		return startsWithAny(escaped, `nrt"/`)
	}
	return after == "" || startsWithAny(after, "/?# \t\r\n\"`|<>]")
}

func isLocalhostOrIP(name string) bool {
	_, err := netip.ParseAddr(name)
	return err == nil || name == "localhost"
}

// isDigest recognizes the end of docker://alpine:3@sha256:...
func isDigest(text string) bool {
	return strings.HasPrefix(text, "@sha256:") || strings.HasPrefix(text, "@sha512:")
}

// An openingQuote is the quotation mark directly before a URL. The zero value means none.
type openingQuote struct {
	char         byte
	backslashes  int  // that escape it: 1 inside a JSON string, 3 inside two
	followsParse bool // as in the errors of url.Parse
}

// quoteBeforeScheme takes the text before a URL's two slashes.
func quoteBeforeScheme(text string) openingQuote {
	i := len(text) - 1
	for i >= 0 && isSchemeByte(text[i]) {
		i--
	}
	if i < 0 || !strings.HasSuffix(text, ":") || !startsWithAny(text[i:], "\"'`") {
		return openingQuote{}
	}
	before := strings.TrimRight(text[:i], `\`)
	return openingQuote{
		char:         text[i],
		backslashes:  i - len(before),
		followsParse: text[i] == '"' && strings.HasSuffix(before, "parse "),
	}
}

func isSchemeByte(c byte) bool {
	switch c {
	case ':', '+', '-', '.':
		return true
	}
	return isLetter(c) || jsonline.IsDigit(c)
}

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }

// rejectedURL returns text up to the closing quote, if that is followed by one of the reasons of url.Parse.
func (q openingQuote) rejectedURL(text string) (rest string, ok bool) {
	if !q.followsParse {
		return "", false
	}
	rest, after, ok := cutQuoted(text, q.backslashes)
	return rest, ok && parseReasonPattern.MatchString(after)
}

var parseReasonPattern = lazyregexp.New(`^: (invalid (port|URL|character|host|IP)|net/url: |missing ']')`)

// cutQuoted cuts text around the double quote that closes a string, whose opening quote had that many backslashes.
func cutQuoted(text string, backslashes int) (inside, after string, ok bool) {
	for i := 0; i < len(text) && text[i] != '\n'; i++ {
		if text[i] == '"' && !isInnerQuote(text[:i], backslashes) {
			if trailingBackslashes(text[:i])%(2*backslashes+2) != backslashes {
				break // an enclosing string ends first
			}
			return text[:i-backslashes], text[i+1:], true
		}
	}
	return "", "", false
}

// isInnerQuote reports whether a double quote after text is escaped once more than an opening quote with that many
// backslashes. Each level of quoting doubles the backslashes, and adds one before a quote.
func isInnerQuote(text string, backslashes int) bool {
	return (trailingBackslashes(text)+1)%(2*backslashes+2) == 0
}

func trailingBackslashes(text string) int { return len(text) - len(strings.TrimRight(text, `\`)) }

// mayFollowString reports whether text can follow a string in JSON or logfmt.
func mayFollowString(text string) bool { return text == "" || startsWithAny(text, ",:]} \t\r\n") }

func startsWithAny(text, chars string) bool {
	return text != "" && strings.IndexByte(chars, text[0]) >= 0
}
