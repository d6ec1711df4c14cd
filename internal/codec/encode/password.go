package encode

import (
	"net/url"
	"strings"
	"unsafe"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// passwordMask is the replacement for a password, as in url.URL.Redacted.
const passwordMask = "xxxxx"

// RedactURLs returns text with the passwords of its URLs redacted. It is for text formatted from arbitrary values, which may
// be or contain a *url.URL. If text is JSON, it stays valid.
func RedactURLs(text string) string {
	if !strings.Contains(text, "//") {
		return text
	}
	s := passwordScanner{text: text, hasAt: strings.Contains(text, "@"), firstQuote: strings.IndexByte(text, '"')}
	start, end, found := s.next()
	if !found {
		return text
	}
	out := []byte(text[:start])
	for found {
		from := end
		start, end, found = s.next()
		if !found {
			start = len(text)
		}
		out = append(out, passwordMask...)
		out = appendWithoutExcerpts(out, text[from:start], s.isJSON)
	}
	return string(out)
}

// RedactURLBytes is like [RedactURLs]. It never changes text. The result may alias it, and must not be modified.
func RedactURLBytes(text []byte) []byte {
	return jsonline.UnsafeBytes(RedactURLs(unsafe.String(unsafe.SliceData(text), len(text))))
}

// excerptPattern matches an error of url.Parse up to the part of the URL that it repeats. The group is the backslashes
// of the opening quote.
var excerptPattern = lazyregexp.New(`(?:invalid (?:port|URL escape|character) |ParseAddr\(|\(at )(\\*)"`)

// appendWithoutExcerpts appends the text that follows a password. It redacts what url.Parse repeats of the URL, as in
// `invalid port ":s3c" after host`, unless that is from the part after the password.
func appendWithoutExcerpts(dst []byte, text string, isJSON func() bool) []byte {
	visible, _, _ := strings.Cut(text, ": ")
	visible, _, _ = strings.Cut(visible, `"`)
	for strings.Contains(text, `"`) {
		m := excerptPattern.FindStringSubmatchIndex(text)
		if m == nil {
			break
		}
		dst = append(dst, text[:m[1]]...)
		text = text[m[1]:]
		backslashes := m[3] - m[2]
		closesString := backslashes%2 == 0 && isJSON()
		excerpt, _, ok := cutQuoted(text, backslashes)
		if !ok || closesString || strings.Contains(visible, excerpt) {
			continue
		}
		if excerpt[0] == ':' {
			dst = append(dst, ':')
		}
		dst = append(dst, passwordMask...)
		text = text[len(excerpt):]
	}
	return append(dst, text...)
}

// appendRedactedText appends the text that a method of v returned, with passwords redacted.
func appendRedactedText(dst []byte, v any, text string) []byte {
	if user, ok := v.(interface {
		Username() string
		Password() (string, bool)
	}); ok { // a *url.Userinfo prints without the URL around it
		if password, set := user.Password(); set {
			name := user.Username()
			text = strings.ReplaceAll(text, url.UserPassword(name, password).String(), url.UserPassword(name, passwordMask).String())
		}
	}
	return jsonline.AppendString(dst, RedactURLs(text))
}
