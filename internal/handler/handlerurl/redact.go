package handlerurl

import (
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/config/handler"
)

var (
	schemePattern    = lazyregexp.New(`[A-Za-z]+://`)
	fileNamePattern  = lazyregexp.New(`^[\w./{}-]*\.(log|jsonl?|txt)$`)
	hostPortPattern  = lazyregexp.New(`^(\[[\w:.%]+\]|[\pL\d_.-]*)(:\d{0,5})?$`)
	optionKeyPattern = lazyregexp.New(`^[A-Za-z_-]{1,12}$`)
)

// Redact returns one handler URL with its secrets masked. A mistyped URL has secrets in unexpected places, and a space
// splits part of a secret off as a separate "URL". Redact therefore keeps only the parts that it recognises as harmless.
func Redact(url string) string {
	kind, known := handler.KindOf(url)
	scheme := schemePattern.FindStringIndex(url)
	switch {
	case known && kind.Target != handler.TargetServer:
		if at := secondURLIndex(url); at > 0 {
			return Redact(url[:at]) + Redact(url[at:])
		}
		location, query, found := strings.Cut(url, "?")
		if !found {
			return url
		}
		return location + "?" + redactOptions(kind, query)
	case url == "" || isStdio(url) || fileNamePattern.MatchString(url):
		return url
	case scheme == nil || strings.Trim(url[:scheme[0]], `"'`) != "":
		return handler.Redacted
	}
	head, rest := url[:scheme[1]], url[scheme[1]:]
	location, query, hasQuery := strings.Cut(rest, "?")
	if key, _, _ := strings.Cut(query, "="); strings.Contains(query, "@") && !isOption(key) {
		return head + handler.Redacted // the '?' may be part of a password
	}
	if user, address, ok := strings.CutLast(location, "@"); ok {
		if strings.Contains(user, "header") {
			return head + handler.Redacted // the '@' may be part of a header
		}
		head, location = head+handler.Redacted+"@", address
	}
	host, path, hasPath := strings.Cut(location, "/")
	if !hostPortPattern.MatchString(host) {
		return head + handler.Redacted
	}
	if path != "" && pathMayBeSecret(path, known) {
		path = handler.Redacted
	}
	head += host
	if hasPath {
		head += "/" + path
	}
	if hasQuery {
		head += "?" + redactOptions(kind, query)
	}
	return head
}

// RedactList returns handler URLs as a value of [EnvVar], with their secrets masked.
func RedactList(urls []string) string {
	redacted := make([]string, len(urls))
	for i, url := range urls {
		redacted[i] = Redact(url)
	}
	return strings.Join(redacted, " ")
}

// pathMayBeSecret reports whether the path of a server's URL must be masked.
func pathMayBeSecret(path string, knownKind bool) bool {
	if !knownKind && !fileNamePattern.MatchString(path) {
		return true // it may be a webhook's secret
	}
	return strings.ContainsAny(path, "=& ") || schemePattern.MatchString(path)
}

// secondURLIndex returns the index at which a second URL begins, as when two are separated by a comma, or 0 if there is none. It
// searches only up to the first secret option.
func secondURLIndex(url string) int {
	for _, o := range optionTable {
		if o.secret {
			url, _, _ = strings.Cut(url, o.name+"=")
		}
	}
	for _, at := range schemePattern.FindAllStringIndex(url, -1) {
		if at[0] > 0 && at[1]-at[0] > len("C://") {
			return at[0]
		}
	}
	return 0
}

func redactOptions(kind handler.Kind, query string) string {
	options := strings.Split(query, "&")
	afterSecret := false // a secret may hold an '&'
	for i, option := range options {
		key, value, pair := strings.Cut(option, "=")
		switch {
		case option == "" || key == "fsync" && len(value) <= len("always"): // an ignored option
			continue
		case isHarmlessOption(kind, key, value):
			continue
		case isOption(key), pair && !afterSecret && optionKeyPattern.MatchString(key):
			options[i] = key + "=" + handler.Redacted
		default:
			options[i] = handler.Redacted
		}
		afterSecret = true
	}
	return strings.Join(options, "&")
}

// isHarmlessOption reports whether an option is known and not secret, and its value contains no other option or URL.
func isHarmlessOption(kind handler.Kind, key, value string) bool {
	o, known := findOption(key)
	if !known || o.secret || schemePattern.MatchString(value) {
		return false
	}
	local := kind.Name != "" && kind.Target != handler.TargetServer
	if local && o.freeText {
		return true // these kinds have no secret option that a wrong separator could join to this one
	}
	return !strings.Contains(value, "=")
}
