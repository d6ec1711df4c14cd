// Package shell covers the differences between a Unix shell and cmd.exe: how printed advice quotes an argument, and who
// expands file patterns.
package shell

import (
	"runtime"
	"strings"
	"unicode"
)

// Quote returns word as one argument of a command that the user can paste into this system's shell. A plain word stays as it
// is. Others get double quotes, which work in cmd.exe too, unless a Unix shell would expand something inside them.
//
// cmd.exe still expands %NAME% if that variable is set.
func Quote(word string) string {
	if runtime.GOOS == "windows" {
		return quoteForCmd(word)
	}
	return quoteForUnix(word)
}

// QuoteInField is Quote for advice in a field of a log record, whose text form would escape double quotes. It uses single
// quotes where the shell has them.
func QuoteInField(word string) string {
	if runtime.GOOS == "windows" || isPlain(word) {
		return Quote(word)
	}
	return singleQuote(word)
}

func singleQuote(word string) string {
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

func isPlain(word string) bool {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsNumber(r) && !strings.ContainsRune("_./:@+-", r)
	}
	return word != "" && !strings.ContainsFunc(word, special)
}

func quoteForUnix(word string) string {
	switch {
	case isPlain(word):
		return word
	case strings.ContainsAny(strings.ReplaceAll(word, "!=", ""), "$`!\"\\"): // "!=" starts no history expansion
		return singleQuote(word)
	}
	return `"` + word + `"`
}

// quoteForCmd serves two parsers. The program takes \" for a quote, and halves the backslashes before a quote. cmd.exe knows
// no backslash: to it every quote opens or closes, and an operator outside quotes needs a caret.
func quoteForCmd(word string) string {
	if isPlain(strings.ReplaceAll(word, `\`, "/")) {
		return word
	}
	parts := strings.Split(word, `"`)
	for i, part := range parts {
		part += part[len(strings.TrimRight(part, `\`)):]
		if i%2 == 1 {
			part = escapeOperators(part)
		}
		parts[i] = part
	}
	closing := `"`
	if len(parts)%2 == 0 {
		closing = `^"` // it must not open a quote for the rest of the line
	}
	return `"` + strings.Join(parts, `\"`) + closing
}

func escapeOperators(text string) string {
	return strings.NewReplacer("^", "^^", "&", "^&", "|", "^|", "<", "^<", ">", "^>").Replace(text)
}
