package groups

import (
	"slices"
	"strings"
	"unicode"
)

const (
	// maxVariants is how many different words at one position of otherwise equal texts make that position a value, such as a
	// name. The texts are then merged, with anyWord at that position.
	maxVariants = 8
	anyWord     = "*"

	// maxVaryingWords is how many words of a text may change together.
	maxVaryingWords = 3
)

// A wordDiff holds the positions of the words in which two texts differ.
type wordDiff struct {
	n         int // above maxVaryingWords means too many
	positions [maxVaryingWords]int
}

// difference returns where a text differs from a pattern, which may contain anyWord.
func difference(pattern, words []string) (p wordDiff) {
	if len(pattern) != len(words) {
		return wordDiff{n: maxVaryingWords + 1}
	}
	for i, word := range words {
		if pattern[i] == word || pattern[i] == anyWord {
			continue
		}
		if p.n == maxVaryingWords {
			return wordDiff{n: maxVaryingWords + 1}
		}
		p.positions[p.n] = i
		p.n++
	}
	return p
}

func matchesPattern(pattern, words []string) bool {
	return slices.EqualFunc(pattern, words, func(x, y string) bool { return x == y || x == anyWord })
}

// patternsOverlap reports whether some text could match both patterns.
func patternsOverlap(a, b []string) bool {
	return slices.EqualFunc(a, b, func(x, y string) bool { return x == y || x == anyWord || y == anyWord })
}

// widen returns a copy of words with anyWord at the positions that vary between it and others. It returns words itself if no
// position has varied often enough.
func widen[T any](words []string, others []T, wordsOf func(T) []string) []string {
	variants := map[wordDiff][][]string{}
	var order []wordDiff
	for _, other := range others {
		p := difference(wordsOf(other), words)
		if p.n == 0 || p.n > maxVaryingWords {
			continue
		}
		if p.n > 1 && !leavesEnoughWords(words, p) {
			continue
		}
		if variants[p] == nil {
			order = append(order, p)
		}
		variants[p] = append(variants[p], wordsOf(other))
	}
	slices.SortFunc(order, func(a, b wordDiff) int {
		if a.n != b.n {
			return a.n - b.n
		}
		return slices.Compare(a.positions[:], b.positions[:])
	})
	i := slices.IndexFunc(order, func(p wordDiff) bool { return varies(p, words, variants[p]) })
	if i < 0 {
		return words
	}
	wide := slices.Clone(words)
	for _, other := range variants[order[i]] {
		for at, word := range other {
			if word != words[at] {
				wide[at] = anyWord
			}
		}
	}
	return wide
}

// leavesEnoughWords reports whether enough of a text remains without the words at p. "job failed: * *" would hide every reason.
func leavesEnoughWords(words []string, p wordDiff) bool {
	remaining := 0
	for i, word := range words {
		if !slices.Contains(p.positions[:p.n], i) && strings.ContainsFunc(word, unicode.IsLetter) {
			remaining++
		}
	}
	return remaining >= 3 && remaining > p.n
}

// varies reports whether each position in p has had enough distinct values. Adjacent positions need twice as many, because
// they are more often a reason, such as "disk full", than a name.
func varies(p wordDiff, words []string, others [][]string) bool {
	need := maxVariants
	for i := 1; i < p.n; i++ {
		if p.positions[i] == p.positions[i-1]+1 {
			need = 2 * maxVariants
		}
	}
	if len(others)+1 < need || p.n == 1 {
		return len(others)+1 >= need
	}
	for _, at := range p.positions[:p.n] {
		values := map[string]bool{words[at]: true}
		for _, other := range others {
			values[other[at]] = true
		}
		if len(values) < need {
			return false
		}
	}
	return true
}
