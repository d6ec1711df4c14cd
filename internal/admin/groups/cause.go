package groups

import (
	"cmp"
	"slices"
	"strings"
)

// maxMessages is how many distinct messages a group keeps. It is enough to detect that two adjacent words vary.
const maxMessages = 3 * maxVariants

// A Message counts the records of a group whose texts differ only in IDs and counts.
type Message struct {
	Text    string `json:"text"`    // message and error of the first record, as logged
	Pattern string `json:"pattern"` // with # for a value and * for words that vary
	Varies  bool   `json:"varies"`  // not all records have exactly this Text
	Count   uint64 `json:"count"`
	// New marks a cause that a known group did not have when it was marked Reported, or in an earlier job.
	New bool `json:"new,omitempty"`

	words   []string // of Pattern
	rawText string   // the source of Text and Pattern; cleared when a group stores the Message
}

// String returns a text that is true of all the records, or the first one's text if the pattern has no readable word.
func (m Message) String() string {
	switch {
	case !m.Varies:
		return m.Text
	case readable.matches(m.Pattern):
		return m.Pattern
	}
	return m.Text + " and similar"
}

var readable = mustCompile(`\pL\pL`)

// cause returns the words that decide whether two messages of a group have the same cause. Without a stack these are only
// the details, because grouping has already compared the other words.
func (m *Message) cause(byStack bool) []string {
	var words []string
	for _, word := range m.words {
		if isDetail(word) {
			words = append(words, word)
		} else if byStack {
			words = append(words, numbered.ReplaceAllString(string(fold(nil, word)), variable))
		}
	}
	return normalize(strings.Join(words, " "))
}

var numbered = mustCompile(`\pL+#`)

// Unlisted returns the number of records whose message the group has not kept. Either there were too many distinct messages,
// or an older version counted the records.
func (g *Group) Unlisted() uint64 {
	n := g.Count
	for _, m := range g.Messages {
		n -= min(n, m.Count)
	}
	return n
}

// mayHave reports whether a message's cause is, or may be, among those of the group.
func (g *Group) mayHave(m *Message) bool {
	if g.Unlisted() > 0 || slices.ContainsFunc(g.Messages, func(known Message) bool { return overlap(known.words, m.words) }) {
		return true
	}
	cause := m.cause(g.byStack())
	return slices.ContainsFunc(g.Messages, func(known Message) bool { return overlap(known.cause(g.byStack()), cause) })
}

// addMessage counts a message. Call it before adding its records to g.Count. With mark, a message with a new cause is marked
// New.
func (g *Group) addMessage(m Message, mark bool) {
	i := slices.IndexFunc(g.Messages, func(known Message) bool { return known.Pattern == m.Pattern })
	if i < 0 {
		m.words = splitPattern(m.Pattern)
		i = slices.IndexFunc(g.Messages, func(known Message) bool { return fits(known.words, m.words) })
	}
	if i >= 0 {
		g.Messages[i].join(&m)
		return
	}
	m.New = m.New || mark && !g.mayHave(&m)
	if len(m.words) > 1 {
		m.words = widen(m.words, g.Messages, func(known Message) []string { return known.words })
		m.Pattern = strings.Join(m.words, " ")
	}
	g.Messages = slices.DeleteFunc(g.Messages, func(known Message) bool {
		same := fits(m.words, known.words)
		if same {
			m.join(&known)
			m.New = m.New && known.New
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

func (m *Message) join(other *Message) {
	m.Count += other.Count
	m.Varies = m.Varies || other.Varies || m.Text != other.Text
}

// byCount returns the messages: the new ones first, then by descending count.
func (g *Group) byCount() []Message {
	return slices.SortedStableFunc(slices.Values(g.Messages), func(a, b Message) int {
		switch {
		case a.New == b.New:
			return cmp.Compare(b.Count, a.Count)
		case a.New:
			return -1
		}
		return 1
	})
}

// NewCauses returns the messages that are New, the most common first.
func (g *Group) NewCauses() []Message {
	if !slices.ContainsFunc(g.Messages, func(m Message) bool { return m.New }) {
		return nil
	}
	return slices.DeleteFunc(g.byCount(), func(m Message) bool { return !m.New })
}

// MarkReported records that the group has been reported, with all its causes so far.
func (g *Group) MarkReported() {
	g.Reported = true
	for i := range g.Messages {
		g.Messages[i].New = false
	}
}

// Compare reports whether s has the same bug as a group from another Set. If so, it marks as New those messages of group
// whose cause s lacks. unsure means that either side has unlisted messages, so a new cause may go undetected.
func (s *Set) Compare(group *Group) (has, unsure bool) {
	same := s.matching(group)
	for i := range group.Messages {
		m := &group.Messages[i]
		m.New = len(same) > 0 && !slices.ContainsFunc(same, func(known *Group) bool { return known.mayHave(m) })
	}
	return len(same) > 0, len(same) > 0 && group.Unlisted() > 0 || slices.ContainsFunc(same, func(known *Group) bool { return known.Unlisted() > 0 })
}
