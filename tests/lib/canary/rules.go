package canary

import (
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// A Rule is a ReplaceAttr as programs write it for slog.
type Rule = func(groups []string, a slog.Attr) slog.Attr

// Rules returns the rules that need no other library, by name.
func Rules() map[string]Rule {
	return map[string]Rule{
		"none":        nil,
		"key":         maskByKey,
		"drop":        dropByKey,
		"type":        maskByType,
		"pattern":     maskPattern(SecretPattern),
		"key+pattern": maskByKeyThen(maskPattern(SecretPattern)),
		"key+pair":    maskByKeyThen(maskPattern(regexp.MustCompile(`password=\S+`))),
		"key+mail":    maskByKeyThen(maskPattern(regexp.MustCompile(`Bearer \w+|[\w=]+@\S+`))),
		"key+printed": maskByKeyThen(maskPrinted),
	}
}

func maskByKey(_ []string, a slog.Attr) slog.Attr {
	if strings.EqualFold(a.Key, "password") {
		return slog.String(a.Key, "***")
	}
	return a
}

func maskByKeyThen(next Rule) Rule {
	return func(groups []string, a slog.Attr) slog.Attr { return next(groups, maskByKey(groups, a)) }
}

func dropByKey(_ []string, a slog.Attr) slog.Attr {
	if a.Key == "password" || a.Key == "error" {
		return slog.Attr{}
	}
	return a
}

func maskByType(_ []string, a slog.Attr) slog.Attr {
	switch v := a.Value.Any().(type) {
	case Token, account:
		return slog.String(a.Key, "***")
	case http.Header:
		v = v.Clone()
		v.Del("Authorization")
		return slog.Any(a.Key, v)
	case *url.URL:
		return slog.String(a.Key, v.Host+v.Path)
	case error:
		if _, ok := errors.AsType[*authError](v); ok {
			return slog.String(a.Key, "refused")
		}
	}
	return a
}

func maskPattern(pattern *regexp.Regexp) Rule {
	return func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.Kind() == slog.KindString {
			return slog.String(a.Key, pattern.ReplaceAllString(a.Value.String(), "***"))
		}
		return a
	}
}

// maskPrinted searches the printed text of every value, whatever its kind.
func maskPrinted(_ []string, a slog.Attr) slog.Attr {
	return slog.String(a.Key, SecretPattern.ReplaceAllString(a.Value.String(), "***"))
}
