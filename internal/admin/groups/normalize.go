package groups

import (
	"slices"
	"strings"
)

const (
	calendar = `(?i:(?:mon|tues|wednes|thurs|fri|satur|sun)day|january|february|april|june|july|august|september|october|november|december)|` +
		`Mon|Tues?|Wed|Thu(?:rs)?|Fri|Sat|Sun|Jan|Feb|Mar(?:ch)?|Apr|May|Jun|Jul|Aug|Sept?|Oct|Nov|Dec`
	unit = `[nuµm]?s|m|h|d|(?:nano|micro|milli|m)?sec(?:ond)?s?|min(?:ute)?s?|hours?|hrs?|days?|weeks?|months?|years?|` +
		`(?i:(?:[kmgtp]i?)?(?:b|bytes?|bits?|bps)(?:/s)?|[ap]m)`
	noun   = `row|item|record|file|error|attempt|time|line|column|field|job|task|message|worker|key|id`
	plural = `(?:row|item|record|file|line|column|field|job|task|worker|key|id|\p{Ll}+[^se ]s|tables|names|values|quotes|prices|types|pages|nodes|services|packages|modules|entries|dependencies|missing)`
	item   = `[\pL#_.-]+`
	// notVerb matches an item that does not end in -ing or -ed. It keeps "for db, retrying" from being read as a list.
	notVerb = `[\pL#_.-]*(?:[^\PLgd]|#|[^\PLn]g|[^\PLe]d)`
)

// rules remove the remaining differences between folded texts of one message. They apply in order, in a single pass.
var rules = []struct {
	match *fastRegexp
	with  string
}{
	{mustCompile(`\b(?:` + calendar + `)\b`), "#"},
	{mustCompile(`# (?:` + unit + `)\b`), "#"},
	{mustCompile(`\b(` + noun + `)s\b`), "$1"},
	{mustCompile(`#(?:(?:,? (?:and |or )?)\p{Ll}*#)+`), "#"},
	{mustCompile(`\b\p{Ll}#`), "#"},
	// Lists. A single word in brackets or after a colon is a tag or a reason, unless a plural noun precedes it.
	{mustCompile(`(^|[ (=])(?:\[[^\[\]]*,[^\[\]]*(?:\]|$)|\[\]|\{[^{}]*\})`), "$1[#]"},
	{mustCompile(`( )\[\p{Ll}[\pL#_.-]*(?: ` + item + `)+\]`), "$1[#]"},
	{mustCompile(`\b(` + plural + `:? )\[[^\[\]:]*\]`), "$1[#]"},
	{mustCompile(`\b((?:missing|unknown|unexpected|invalid|required|duplicate) ` + plural + `:? )` + item + `(?:, ?` + item + `)*$`), "$1#"},
	{mustCompile(`\b(` + plural + `: )` + item + `(?:(?:, ?| and )` + item + `)+$`), "$1" + anyWord}, // anyWord also matches a list of one
	{mustCompile(`\b((?:for|from|in|of|on|to) )(?:` + item + `(?:, ` + item + `){2,}(?:,? and ` + item + `)?|[A-Z][A-Z.-]+(?:, [A-Z][A-Z.-]+)+)( |$)`), "$1" + anyWord + "$2"},
	{mustCompile(`\b((?:for|of) )` + item + `, ` + notVerb + `$`), "$1" + anyWord},
	{mustCompile(`(: )[A-Z][A-Z.-]+(?:, [A-Z][A-Z.-]+)+$`), "$1" + anyWord},
	{mustCompile(item + `(?:, ` + item + `){2,}(?:,? (?:and|or) ` + item + `)?`), "#"},
	{mustCompile(`\(#,?\)`), "(#)"},
}

// normalize returns the words by which a folded text is compared. They omit weekdays, months, units and the length of lists.
func normalize(folded string) []string {
	for _, r := range rules {
		if r.match.matches(folded) {
			folded = r.match.ReplaceAllString(folded, r.with)
		}
	}
	return strings.Split(folded, " ")
}

// generalize returns a text that covers both a and b: the words that they share, in order, and anyWord for the rest.
func generalize(a, b []string) (both []string) {
	for _, word := range a {
		i := slices.Index(b, word)
		if i != 0 {
			both = append(both, anyWord)
		}
		if i >= 0 {
			both, b = append(both, word), b[i+1:]
		}
	}
	if len(b) > 0 {
		both = append(both, anyWord)
	}
	return slices.CompactFunc(both, func(x, y string) bool { return x == anyWord && y == anyWord })
}
