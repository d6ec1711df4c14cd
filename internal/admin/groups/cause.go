package groups

import (
	"cmp"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/pkg/record"
)

// maxMessages is how many distinct messages a group keeps. It is enough to detect that two adjacent words vary.
const maxMessages = 3 * maxVariants

// A Message counts the records of a group whose texts differ only in IDs and counts.
type Message struct {
	Text    string `json:"text"`    // message and error of the first record, as logged
	Pattern string `json:"pattern"` // with # for a value and * for words that vary
	Varies  bool   `json:"varies"`  // not all records have exactly this Text
	Count   uint64 `json:"count"`
	// IsNewCause marks a cause that a known group did not have when it was marked Reported, or in an earlier job.
	IsNewCause bool `json:"new,omitempty"`

	words   []string // of Pattern
	rawText string   // the source of Text and Pattern; cleared when a group stores the Message
}

// String returns a text that is true of all the records, or the first one's text if the pattern has no readable word.
func (m Message) String() string {
	switch {
	case !m.Varies:
		return m.Text
	case readableWord.matches(m.Pattern):
		return m.Pattern
	}
	return m.Text + " and similar"
}

var readableWord = mustCompile(`\pL\pL`)

// causeWords returns the words that decide whether two messages of a group have the same cause. Without a stack these are only
// the details, because grouping has already compared the other words.
func (m *Message) causeWords(byStack bool) []string {
	var words []string
	for _, word := range m.words {
		if distinguishesCause(word) {
			words = append(words, word)
		} else if byStack {
			words = append(words, numberedName.ReplaceAllString(string(fold(nil, word)), placeholder))
		}
	}
	return normalize(strings.Join(words, " "))
}

var numberedName = mustCompile(`\pL+#`)

// UnlistedCount returns the number of records whose message the group has not kept. Either there were too many distinct messages,
// or an older version counted the records.
func (g *Group) UnlistedCount() uint64 {
	n := g.Count
	for _, m := range g.Messages {
		n -= min(n, m.Count)
	}
	return n
}

// mayHaveCause reports whether a message's cause is, or may be, among those of the group.
func (g *Group) mayHaveCause(m *Message) bool {
	if g.UnlistedCount() > 0 || slices.ContainsFunc(g.Messages, func(known Message) bool { return patternsOverlap(known.words, m.words) }) {
		return true
	}
	cause := m.causeWords(g.keyedByStack())
	return slices.ContainsFunc(g.Messages, func(known Message) bool { return patternsOverlap(known.causeWords(g.keyedByStack()), cause) })
}

// addMessage counts a message. Call it before adding its records to g.Count. With markNew, a message with a new cause is marked
// New.
func (g *Group) addMessage(m Message, markNew bool) {
	i := slices.IndexFunc(g.Messages, func(known Message) bool { return known.Pattern == m.Pattern })
	if i < 0 {
		m.words = splitPattern(m.Pattern)
		i = slices.IndexFunc(g.Messages, func(known Message) bool { return matchesPattern(known.words, m.words) })
	}
	if i >= 0 {
		g.Messages[i].merge(&m)
		return
	}
	m.IsNewCause = m.IsNewCause || markNew && !g.mayHaveCause(&m)
	if len(m.words) > 1 {
		m.words = widen(m.words, g.Messages, func(known Message) []string { return known.words })
		m.Pattern = strings.Join(m.words, " ")
	}
	g.Messages = slices.DeleteFunc(g.Messages, func(known Message) bool {
		same := matchesPattern(m.words, known.words)
		if same {
			m.merge(&known)
			m.IsNewCause = m.IsNewCause && known.IsNewCause
		}
		return same
	})
	if len(g.Messages) >= maxMessages {
		rarest := slices.MinFunc(g.Messages, func(a, b Message) int { return cmp.Compare(a.Count, b.Count) })
		g.Messages = slices.DeleteFunc(g.Messages, func(known Message) bool { return known.Pattern == rarest.Pattern })
	}
	m.rawText = ""
	g.Messages = append(g.Messages, m)
}

func (m *Message) merge(other *Message) {
	m.Count += other.Count
	m.Varies = m.Varies || other.Varies || m.Text != other.Text
}

// sortedMessages returns the messages: the new ones first, then by descending count.
func (g *Group) sortedMessages() []Message {
	return slices.SortedStableFunc(slices.Values(g.Messages), func(a, b Message) int {
		switch {
		case a.IsNewCause == b.IsNewCause:
			return cmp.Compare(b.Count, a.Count)
		case a.IsNewCause:
			return -1
		}
		return 1
	})
}

// NewCauses returns the messages with IsNewCause, the most common first.
func (g *Group) NewCauses() []Message {
	if !slices.ContainsFunc(g.Messages, func(m Message) bool { return m.IsNewCause }) {
		return nil
	}
	return slices.DeleteFunc(g.sortedMessages(), func(m Message) bool { return !m.IsNewCause })
}

// MarkReported records that the group has been reported, with all its causes so far.
func (g *Group) MarkReported() {
	g.Reported = true
	for i := range g.Messages {
		g.Messages[i].IsNewCause = false
	}
}

// CompareAndMarkNew reports whether s has the same bug as a group from another Set. If so, it marks as new those messages of group
// whose cause s lacks. An error is new if s has only warnings with its stack. inconclusive means that either side has unlisted
// messages, so a new cause may go undetected.
func (s *Set) CompareAndMarkNew(group *Group) (has, inconclusive bool) {
	same := s.matchingGroups(group)
	for i := range group.Messages {
		m := &group.Messages[i]
		m.IsNewCause = len(same) > 0 && !slices.ContainsFunc(same, func(known *Group) bool { return known.mayHaveCause(m) })
	}
	has = slices.ContainsFunc(same, func(known *Group) bool { return known.IsError() || !group.IsError() })
	return has, len(same) > 0 && group.UnlistedCount() > 0 ||
		slices.ContainsFunc(same, func(known *Group) bool { return known.UnlistedCount() > 0 })
}

// fullText returns a record's whole description of the problem: its message, its error, and any errors named only in its
// stack.
func fullText(r *record.Record, o stackSummary) string {
	all := firstLine(r.Msg)
	add := func(separator, more string) {
		more = firstLine(more)
		if all == "" {
			all = more
		} else if !strings.Contains(all, more) {
			all += separator + more
		}
	}
	add(": ", r.Error)
	if r.Error == "" && o.fingerprint != "" {
		add(": ", errorLine(r.Stack, o.errorType))
	}
	add(", caused by ", errorLine(r.Stack, o.cause))
	return all
}

func firstLine(s string) string {
	s, _, _ = strings.Cut(strings.TrimSpace(s), "\n")
	return strings.TrimSpace(s[:min(len(s), 10*maxTextLen)])
}

// errorLine returns the rest of a stack from the last "errorType: " on, or "" if there is none.
func errorLine(stack, errorType string) string {
	if errorType == "" {
		return ""
	}
	if at := strings.LastIndex(stack, errorType+": "); at >= 0 {
		return stack[at:]
	}
	return ""
}

// newMessage returns the Message of one record. Its pattern keeps more than fold does: quoted words and error codes remain.
//
//	job 17 failed: "disk full" (exit status 137)  ->  job # failed: "disk full" (exit status 137)
func newMessage(rawText string) Message {
	raw := strings.Fields(rawText)
	if len(raw) == 0 {
		return Message{Count: 1}
	}
	folded, previous := make([]string, len(raw)), ""
	for i, word := range raw {
		folded[i], previous = foldValue(word, previous, len(raw) == 1)
	}
	folded = trimTimeAndLevel(folded)
	raw = raw[len(raw)-len(folded):]
	// A list of numbers is one value, whatever its length.
	folded = slices.CompactFunc(folded, func(a, b string) bool { return a == b && (a == placeholder || a == placeholder+",") })
	return Message{Text: elideMiddle(raw), Pattern: elideMiddle(folded), Count: 1, rawText: rawText}
}

// foldValue folds one word. previous is the preceding word without its punctuation, and onlyWord means that the text has no
// other word. The result core is the previous of the next call.
func foldValue(word, previous string, onlyWord bool) (folded, core string) {
	if isPlainWord(word) {
		return word, word
	}
	rest := strings.TrimLeft(word, "([{<,;\"'`")
	core = strings.TrimRight(rest, ")]}>,;:.!?\"'`")
	before, after := word[:len(word)-len(rest)], rest[len(core):]
	if key, value, ok := strings.Cut(core, "="); ok && isKeyValue(key, value) {
		value, _ = foldValue(value, key, false)
		return before + foldWord(key) + "=" + value + after, ""
	}
	folded = foldWord(core)
	if folded == core || isCode(core, previous, onlyWord) {
		return word, core
	}
	return before + folded + after, core
}

// isKeyValue reports whether the text around a '=' is a single key and value, rather than part of a path or URL.
func isKeyValue(key, value string) bool {
	if key == "" || value == "" {
		return false
	}
	return !strings.ContainsAny(key, "/?") && !strings.Contains(value, "=")
}

var (
	// A small number after one of these words is an error code, as in "exit status 137".
	numericCodeLabel = mustCompile(`^(?i:(?:exit|error|status|return)?_?(?:code|status)|errno|signal|exit|rc|sqlstate)$`)
	smallNumber      = mustCompile(`^(?:-?\d{1,4}|0x[[:xdigit:]]{1,8})$`)
	// ORA-00942 and E1101 look like order numbers, so they count as codes only after one of these words.
	errorCodeLabel = mustCompile(`(?i:error|exception|^failed|^fatal|^warn(?:ing)?)$`)
	letterCode     = mustCompile(`^[A-Z]{1,8}[-_]?\d{1,6}$`)
)

// isCode reports whether a word is an error code rather than an ID or a count.
func isCode(word, previous string, onlyWord bool) bool {
	if numericCodeLabel.matches(previous) {
		sqlState := len(word) == 5 && strings.EqualFold(previous, "sqlstate")
		return sqlState || smallNumber.matches(word) || letterCode.matches(word)
	}
	if word[0] < 'A' || word[0] > 'Z' {
		return false
	}
	return letterCode.matches(word) && (onlyWord || errorCodeLabel.matches(previous))
}

// elideMiddle joins words. It omits the middle of a long text, because the reason is often at the end.
func elideMiddle(words []string) string {
	const front, back, longest = 2 * maxTextLen / 3, maxTextLen / 3, maxTextLen / 3
	if all := strings.Join(words, " "); len(all) <= maxTextLen {
		return all
	}
	for i, word := range words {
		words[i] = text.Clip(word, longest-1)
	}
	from, to := 0, len(words)
	for size := 0; from < to && size+len(words[from]) < front; from++ {
		size += len(words[from]) + 1
	}
	for size := 0; from < to && size+len(words[to-1]) < back; to-- {
		size += len(words[to-1]) + 1
	}
	if from < to {
		words = slices.Concat(words[:from], []string{"..."}, words[to:])
	}
	return strings.Join(words, " ")
}

// splitPattern splits at the spaces that are not between quotes.
func splitPattern(pattern string) []string {
	words, begin := make([]string, 0, strings.Count(pattern, " ")+1), 0
	for i := 0; i < len(pattern); i++ {
		if c := pattern[i]; c == ' ' {
			words, begin = append(words, pattern[begin:i]), i+1
		} else if opensQuote(pattern, i) {
			i += strings.IndexByte(pattern[i+1:], c) + 1
		}
	}
	return append(words, pattern[begin:])
}

// quotedPhrase matches a quoted reason, such as "connection refused". A single quoted word is more often a name or a key.
var quotedPhrase = mustCompile("[\"'`]\\pL[\\p{Ll}']*(?:[,:]? (?:[\\p{Ll}']+|#))+\\.?[\"'`]|^(?:reason|cause)=")

// distinguishesCause reports whether a word of a pattern distinguishes causes, although fold treats it as a value.
func distinguishesCause(word string) bool { return hasCode(word) || quotedPhrase.matches(word) }

// hasCode reports whether a pattern contains an error code. Any other digits have been folded.
func hasCode(pattern string) bool { return strings.ContainsAny(pattern, "0123456789") }
