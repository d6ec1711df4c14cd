package encode

import (
	"slices"
	"strings"
	"unicode"
)

// IsCredentialKey reports whether a key names a credential: it ends in password, passwd, passphrase, secret, token, credential,
// dsn, api_key, secret_key or private_key, in any spelling.
//
// The rule is narrow, because it hides values of ordinary data. It does not match max_tokens, author, session_id or cache_key.
func IsCredentialKey(key string) bool {
	if endsIn(key, "key") {
		return endsIn(strings.TrimRight(key[:len(key)-len("key")], "_-. "), "api", "secret", "private")
	}
	if at := len(key) - len("dsn"); at > 0 && endsIn(key, "dsn") { // as a word of its own, unlike in boardSN
		return key[at] == 'D' || !unicode.IsLetter(rune(key[at-1]))
	}
	return endsIn(key, "password", "passwd", "passphrase", "secret", "token", "credential", "dsn")
}

// endsIn reports whether text ends in one of the words, in any case.
func endsIn(text string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool {
		return len(text) >= len(word) && strings.EqualFold(text[len(text)-len(word):], word)
	})
}
