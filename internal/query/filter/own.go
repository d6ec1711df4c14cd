package filter

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// NamesOwnRecords reports whether f asks for logbraid's own records by name.
func (f Filter) NamesOwnRecords() bool {
	inText := f.Grep != nil && namesOwnText(f.Grep.String())
	return inText || slices.ContainsFunc(f.Loggers, isOwnLogger) || slices.ContainsFunc(f.Apps, isOwnName) || f.Expr.NamesOwnRecords()
}

// NamesOwnRecords reports whether e asks for logbraid's own records: by their logger or app, by a message such as
// "logbraid job ended", or by one of their fields. To exclude them is not to ask for them. e may be nil.
func (e *Expr) NamesOwnRecords() bool {
	switch {
	case e == nil || e.op == exprNot:
		return false
	case e.op == exprText:
		return namesOwnText(e.text.String())
	case e.op == exprField:
		return IsOwnField(e.field.key) || e.field.namesOwnRecords()
	}
	return slices.ContainsFunc(e.subs, (*Expr).NamesOwnRecords)
}

func (c *comparison) namesOwnRecords() bool {
	isOwn := map[string]func(string) bool{"logger": isOwnLogger, "app": isOwnName, "msg": namesOwnText}[c.key]
	if isOwn == nil || c.negated {
		return false
	}
	return slices.ContainsFunc(c.values, func(v Condition) bool { return isOwn(v.text) }) ||
		slices.ContainsFunc(c.globs, func(parts []string) bool { return isOwn(strings.Join(parts, "*")) }) ||
		c.regexp != nil && namesOwnText(c.regexp.String())
}

// IsOwnField reports whether only logbraid's own records have a field.
func IsOwnField(key string) bool {
	return strings.HasPrefix(key, wire.OwnLogger+"_") && key != wire.JobField
}

func isOwnName(pattern string) bool   { return strings.TrimSuffix(pattern, "*") == wire.OwnLogger }
func isOwnLogger(pattern string) bool { return isOwnName(pattern) || pattern == wire.CommandLogger }
func namesOwnText(text string) bool   { return strings.Contains(text, wire.OwnLogger) }
