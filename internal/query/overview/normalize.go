package overview

import (
	"regexp"
	"slices"
	"strings"
)

const (
	calendar = `(?i:(?:mon|tues|wednes|thurs|fri|satur|sun)day|january|february|april|june|july|august|september|october|november|december)|` +
		`Mon|Tues?|Wed|Thu(?:rs)?|Fri|Sat|Sun|Jan|Feb|Mar(?:ch)?|Apr|May|Jun|Jul|Aug|Sept?|Oct|Nov|Dec`
	unit = `[nuµm]?s|m|h|d|(?:nano|micro|milli|m)?sec(?:ond)?s?|min(?:ute)?s?|hours?|hrs?|days?|weeks?|months?|years?|` +
		`(?i:(?:[kmgtp]i?)?(?:b|bytes?|bits?|bps)(?:/s)?|[ap]m)`
	noun   = `row|item|record|file|error|attempt|time|line|column|field|job|task|message|worker|key|id`
	plural = `(?:row|item|record|file|line|column|field|job|task|worker|key|id|\p{Ll}+[^s ]s|missing)`
	item   = `[\pL#_.-]+`
)

// rules remove what still differs between folded texts of one message. They apply in order, and once is enough.
var rules = []struct {
	match *regexp.Regexp
	with  string
}{
	{regexp.MustCompile(`\b(?:` + calendar + `)\b`), "#"},
	{regexp.MustCompile(`# (?:` + unit + `)\b`), "#"},
	{regexp.MustCompile(`\b(` + noun + `)s\b`), "$1"},
	// Lists. One word in brackets or behind a colon is a tag or a reason, unless a noun announces a list.
	{regexp.MustCompile(`(^|[ (=])(?:\[[^\[\]]*,[^\[\]]*(?:\]|$)|\[\]|\{[^{}]*\})`), "$1[#]"},
	{regexp.MustCompile(`( )\[\p{Ll}[\pL#_.-]*(?: ` + item + `)+\]`), "$1[#]"},
	{regexp.MustCompile(`\b(` + plural + `:? )\[[^\[\]:]*\]`), "$1[#]"},
	{regexp.MustCompile(`\b((?:missing|unknown|unexpected|invalid|required|duplicate) ` + plural + `:? )` + item + `(?:, ?` + item + `)*$`), "$1#"},
	{regexp.MustCompile(`\b(` + plural + `: )` + item + `(?:(?:, ?| and )` + item + `)+$`), "$1#"},
	{regexp.MustCompile(item + `(?:, ` + item + `){2,}(?:,? (?:and|or) ` + item + `)?`), "#"},
	{regexp.MustCompile(`#(?:(?:,? (?:and |or )?)\p{Ll}*#)+`), "#"},
	{regexp.MustCompile(`\b\p{Ll}#`), "#"},
	{regexp.MustCompile(`\(#,?\)`), "(#)"},
}

// normalize returns the words by which a folded text is compared: without weekdays, months, units and the length of lists.
func normalize(folded string) []string {
	for _, r := range rules {
		folded = r.match.ReplaceAllString(folded, r.with)
	}
	return strings.Split(folded, " ")
}

// generalize returns a text that fits two: their common beginning and end around anyWord.
func generalize(a, b []string) []string {
	head, tail := 0, 0
	for head < min(len(a), len(b)) && a[head] == b[head] {
		head++
	}
	if head == len(a) && head == len(b) {
		return a
	}
	for head+tail < min(len(a), len(b)) && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	return slices.Compact(slices.Concat(a[:head], []string{anyWord}, a[len(a)-tail:]))
}
