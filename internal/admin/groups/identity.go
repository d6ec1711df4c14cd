package groups

import (
	"crypto/sha256"
	"fmt"
)

// An Identity recognizes a group in any Set. The ID cannot do that: it changes when groups merge, which depends on the records
// that were read. An Identity holds only hashes, so a file may keep it for longer than the log keeps its text.
type Identity struct {
	Kind  string   `json:"kind"`
	Words []string `json:"words,omitempty"` // anyWord stays as it is; empty if the stack alone identifies the group
}

// Identity returns the group's identity. The caller must not change it.
func (g *Group) Identity() Identity {
	if g.identity.Kind != "" {
		return g.identity
	}
	if g.words == nil { // a saved group
		g.words = normalize(g.Text)
	}
	k := g.kind()
	g.identity.Kind = shortHash(fmt.Sprintf("%q %q %q %d %d %d %q", k.app, k.logger, k.errorType, k.level, k.wordCount, k.status, k.fingerprint))
	if g.keyedByStack() {
		return g.identity
	}
	for _, word := range g.words {
		if word != anyWord {
			word = shortHash(word)
		}
		g.identity.Words = append(g.identity.Words, word)
	}
	return g.identity
}

// Placeholder returns a group with this identity, in place of one whose records are gone. It cannot be put into a Set.
func (id Identity) Placeholder() *Group { return &Group{identity: id, Text: "(no longer in the log)"} }

func shortHash(text string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(text))) }

// Covers reports whether every record of the other group belongs to this one.
func (id Identity) Covers(other Identity) bool {
	return id.Kind == other.Kind && matchesPattern(id.Words, other.Words)
}

// Overlaps reports whether a record could belong to both groups.
func (id Identity) Overlaps(other Identity) bool {
	return id.Kind == other.Kind && patternsOverlap(id.Words, other.Words)
}
