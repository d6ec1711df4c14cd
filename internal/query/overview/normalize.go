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
	plural = `(?:row|item|record|file|line|column|field|job|task|worker|key|id|\p{Ll}+[^se ]s|tables|names|values|quotes|prices|types|pages|nodes|services|packages|modules|entries|dependencies|missing)`
	item   = `[\pL#_.-]+`
	// notVerb is an item that does not end in -ing or -ed, as "for db, retrying" does.
	notVerb = `[\pL#_.-]*(?:[^\PLgd]|#|[^\PLn]g|[^\PLe]d)`
)

// rules remove what still differs between folded texts of one message. They apply in order, and once is enough.
var rules = []struct {
	match *regexp.Regexp
	with  string
}{
	{regexp.MustCompile(`\b(?:` + calendar + `)\b`), "#"},
	{regexp.MustCompile(`# (?:` + unit + `)\b`), "#"},
	{regexp.MustCompile(`\b(` + noun + `)s\b`), "$1"},
	{regexp.MustCompile(`#(?:(?:,? (?:and |or )?)\p{Ll}*#)+`), "#"},
	{regexp.MustCompile(`\b\p{Ll}#`), "#"},
	// Lists. One word in brackets or behind a colon is a tag or a reason, unless a noun announces a list.
	{regexp.MustCompile(`(^|[ (=])(?:\[[^\[\]]*,[^\[\]]*(?:\]|$)|\[\]|\{[^{}]*\})`), "$1[#]"},
	{regexp.MustCompile(`( )\[\p{Ll}[\pL#_.-]*(?: ` + item + `)+\]`), "$1[#]"},
	{regexp.MustCompile(`\b(` + plural + `:? )\[[^\[\]:]*\]`), "$1[#]"},
	{regexp.MustCompile(`\b((?:missing|unknown|unexpected|invalid|required|duplicate) ` + plural + `:? )` + item + `(?:, ?` + item + `)*$`), "$1#"},
	{regexp.MustCompile(`\b(` + plural + `: )` + item + `(?:(?:, ?| and )` + item + `)+$`), "$1" + anyWord}, // which takes a list of one, too
	{regexp.MustCompile(`\b((?:for|from|in|of|on|to) )(?:` + item + `(?:, ` + item + `){2,}(?:,? and ` + item + `)?|[A-Z][A-Z.-]+(?:, [A-Z][A-Z.-]+)+)( |$)`), "$1" + anyWord + "$2"},
	{regexp.MustCompile(`\b((?:for|of) )` + item + `, ` + notVerb + `$`), "$1" + anyWord},
	{regexp.MustCompile(`(: )[A-Z][A-Z.-]+(?:, [A-Z][A-Z.-]+)+$`), "$1" + anyWord},
	{regexp.MustCompile(item + `(?:, ` + item + `){2,}(?:,? (?:and|or) ` + item + `)?`), "#"},
	{regexp.MustCompile(`\(#,?\)`), "(#)"},
}

// normalize returns the words by which a folded text is compared: without weekdays, months, units and the length of lists.
func normalize(folded string) []string {
	for _, r := range rules {
		folded = r.match.ReplaceAllString(folded, r.with)
	}
	return strings.Split(folded, " ")
}

// generalize returns a text that fits two: the words that they share in order, and anyWord for the rest.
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
