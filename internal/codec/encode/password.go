package encode

import (
	"net/url"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// passwordMask is the replacement for a password, as in url.URL.Redacted.
const passwordMask = "xxxxx"

// RedactURLs returns text with the passwords of its URLs redacted. It is for text formatted from arbitrary values, which may
// be or contain a *url.URL. If text is JSON, it stays valid.
func RedactURLs(text string) string {
	var out []byte
	copied := 0
	for at := 0; ; at++ {
		next := strings.IndexByte(text[at:], '@')
		if next < 0 {
			break
		}
		at += next
		start := userinfoStart(text[:at])
		colon := strings.IndexByte(text[start:at], ':')
		digest := strings.HasPrefix(text[at:], "@sha256:") // docker://alpine:3@sha256:...
		if colon >= 0 && strings.HasSuffix(text[:start], "//") && !digest {
			out = append(append(out, text[copied:start+colon+1]...), passwordMask...)
			copied = at
		}
	}
	if out == nil {
		return text
	}
	return string(out) + text[copied:]
}

// userinfoStart returns the start of the longest suffix of text that has only characters valid in a URL's userinfo; see RFC
// 3986, section 3.2.1.
func userinfoStart(text string) int {
	for i := len(text) - 1; i >= 0; i-- {
		c := text[i]
		alphanumeric := jsonline.IsDigit(c) || isLetter(c)
		ampersand := c == '\\' && strings.HasPrefix(strings.TrimLeft(text[i:], `\`), "u0026") // as encoding/json writes it
		if !alphanumeric && !ampersand && strings.IndexByte("-._~%!$&'()*+,;=:", c) < 0 {
			return i + 1
		}
	}
	return 0
}

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }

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
