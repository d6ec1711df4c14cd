package filter

import "strings"

// advise returns the end of a note that suggests an expression. The expression has no quotes around it: typed into the status
// page, they would make it a search for text.
func advise(expr string) string {
	if strings.ContainsAny(expr, "'<>") && fitsDoubleQuotes(expr) {
		return "write " + expr + " (in a shell, put the filter in double quotes)"
	}
	return "write " + expr
}

// fitsDoubleQuotes reports whether shells pass text in double quotes on unchanged.
func fitsDoubleQuotes(text string) bool {
	text = strings.NewReplacer("!=", "", "$'", "").Replace(text)
	return !strings.ContainsAny(text, "\"`$!") && !strings.Contains(text, `\\`)
}

// quoteForAdvice is like [Quote], but prefers single quotes, because cmd.exe needs the double ones around the whole filter.
func quoteForAdvice(text string) string {
	quoted := Quote(text)
	if quoted == `"`+text+`"` && !strings.Contains(text, "'") && fitsDoubleQuotes(text) {
		return "'" + text + "'"
	}
	return quoted
}

// quoteRegexp quotes a regular expression, in which neither kind of quotes takes escapes.
func quoteRegexp(pattern string) string { return "'" + strings.ReplaceAll(pattern, "'", `\x27`) + "'" }

// spellField returns the field or column as an expression spells it.
func (c *comparison) spellField() string {
	if c.isColumn && strings.Contains(c.key, "(") {
		return c.key
	}
	return quoteForAdvice(c.key)
}

// spellValues returns the patterns and then the values, as an expression spells them.
func (c *comparison) spellValues() (all []string) {
	for _, parts := range c.globs {
		all = append(all, strings.Join(parts, "*"))
	}
	for _, v := range c.values {
		if v.unquoted {
			all = append(all, v.raw)
		} else {
			all = append(all, quoteForAdvice(v.raw))
		}
	}
	return all
}

// spell returns a comparison of the same field with another operator and values.
func (c *comparison) spell(op string, values ...string) string {
	name := c.spellField()
	if c.asNumber {
		name = "number(" + name + ")"
	}
	if c.negated {
		op = "!" + op
	}
	return name + op + strings.Join(values, ",")
}
