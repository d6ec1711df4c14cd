package groups

import (
	"slices"
	"strings"
)

// This file decides whether a message shows a new cause of a known bug. Two messages of a group have the same cause if
// they differ only in values. An error code or a quoted reason is not a value here, although grouping treats it as one.
//
//	known message                        next message                    new cause
//	KeyError: 'price'                    KeyError: 'qty'                 no
//	child 7 ended: exit status 1         child 8 ended: exit status 1    no
//	child 7 ended: exit status 1         child 7 ended: exit status 137  yes
//	upload failed: "connection refused"  upload failed: "access denied"  yes
//
// Once a group has evicted a message, no cause counts as new for it: the evicted one may have had that cause.

// mayHaveCause reports whether a message's cause is, or may be, among those of the group.
func (g *Group) mayHaveCause(m *Message) bool {
	if g.hasUnlisted() {
		return true // any unlisted record may have had it
	}
	for _, known := range g.Messages {
		if patternsOverlap(known.words, m.words) {
			return true
		}
	}
	byStack := g.keyedByStack()
	cause := m.causeWords(byStack)
	for _, known := range g.Messages {
		if patternsOverlap(known.causeWords(byStack), cause) {
			return true
		}
	}
	return false
}

func (g *Group) hasUnlisted() bool { return g.UnlistedCount() > 0 }

// causeWords returns the words that decide whether two messages of a group have the same cause. Error codes and quoted
// reasons always do. The other words count, without their values, only if the group is keyed by its stack: otherwise
// grouping has already compared them.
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

// quotedPhrase matches a quoted reason, such as "connection refused", or a word that begins with reason= or cause=.
// A single quoted word is more often a name or a key.
var quotedPhrase = mustCompile("[\"'`]\\pL[\\p{Ll}']*(?:[,:]? (?:[\\p{Ll}']+|#))+\\.?[\"'`]|^(?:reason|cause)=")

// distinguishesCause reports whether a word of a pattern distinguishes causes, although fold treats it as a value.
func distinguishesCause(word string) bool { return hasCode(word) || quotedPhrase.matches(word) }

// hasCode reports whether a pattern contains an error code. Any other digits have been folded.
func hasCode(pattern string) bool { return strings.ContainsAny(pattern, "0123456789") }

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

// CompareAndMarkNew compares a group from another Set with the groups of s that have the same bug. It sets IsNewCause on
// the messages of group whose cause none of those has, and clears it on the others. Without such groups no cause is new.
//
// has reports whether s has the bug. For an error, warnings with the same stack do not count, nor do the exits of other commands.
// inconclusive reports that a new cause may have gone undetected, because either side has unlisted messages.
func (s *Set) CompareAndMarkNew(group *Group) (has, inconclusive bool) {
	same := s.matchingGroups(group)
	for i := range group.Messages {
		m := &group.Messages[i]
		m.IsNewCause = isNewCause(m, same)
	}
	if len(same) == 0 {
		return false, false
	}
	has = (!group.IsError() || slices.ContainsFunc(same, (*Group).IsError)) && !group.hasNewCommand(same)
	inconclusive = group.hasUnlisted() || slices.ContainsFunc(same, (*Group).hasUnlisted)
	return has, inconclusive
}

// isNewCause reports whether the known groups of a bug all lack a message's cause. An unknown bug has no new causes.
func isNewCause(m *Message, known []*Group) bool {
	if len(known) == 0 {
		return false
	}
	return !slices.ContainsFunc(known, func(g *Group) bool { return g.mayHaveCause(m) })
}
