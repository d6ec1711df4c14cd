package filter

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"unicode/utf8"
)

// A dfa matches a regular expression as grep does, with one table lookup per character. It builds its tables on demand (a
// lazy DFA). Package regexp has no DFA, and takes ten times as long for an expression such as [0-9]{22}.
type dfa struct {
	re             *regexp.Regexp // the fallback when the tables are full
	prog           *syntax.Prog
	hasAssertions  bool // prog has ^, $ or \b, so the previous character matters
	hasLineAnchors bool // prog has ^ or $
	start          *dfaState
	states         map[string]*dfaState
	memoryBudget   int // approximate bytes left for the tables
}

// A dfaState is the state of the search between two characters.
type dfaState struct {
	threads  []uint32 // instructions of prog at which a match could continue
	prevRune rune     // a character of the same class as the previous one, for ^ and \b

	// The transition for each character; nil if not computed yet.
	ascii    [utf8.RuneSelf]*dfaState
	nonASCII map[rune]*dfaState

	matched bool
}

// textBoundary is the pseudo-character before and after the text.
const textBoundary rune = -1

func newDFA(re *regexp.Regexp) *dfa {
	d := &dfa{re: re, states: map[string]*dfaState{}}
	tree, err := syntax.Parse(re.String(), syntax.Perl)
	if err == nil {
		d.prog, err = syntax.Compile(tree.Simplify())
	}
	if err == nil {
		d.memoryBudget = 2 << 20
		d.hasAssertions = slices.ContainsFunc(d.prog.Inst, func(inst syntax.Inst) bool { return inst.Op == syntax.InstEmptyWidth })
		d.hasLineAnchors = slices.ContainsFunc(d.prog.Inst, func(inst syntax.Inst) bool {
			return inst.Op == syntax.InstEmptyWidth && syntax.EmptyOp(inst.Arg)&^(syntax.EmptyWordBoundary|syntax.EmptyNoWordBoundary) != 0
		})
	}
	d.start = d.ensureState(nil, textBoundary, false)
	return d
}

// match is equivalent to d.re.Match.
func (d *dfa) match(text []byte) bool {
	s := d.start
	for i := 0; d.memoryBudget > 0; {
		for i < len(text) && text[i] < utf8.RuneSelf && s.ascii[text[i]] != nil {
			s, i = s.ascii[text[i]], i+1
			for i < len(text) && text[i] < utf8.RuneSelf && s.ascii[text[i]] == s {
				i++ // most characters keep the state, so these lookups do not depend on each other
			}
		}
		if s.matched { // a matched state has no transitions, so the loop stopped at it
			return true
		}
		if i == len(text) {
			return d.next(s, textBoundary).matched
		}
		r, size := utf8.DecodeRune(text[i:])
		s, i = d.next(s, r), i+size
	}
	return d.re.Match(text)
}

// next returns the state that follows s on r, and caches the transition.
func (d *dfa) next(s *dfaState, r rune) *dfaState {
	if 0 <= r && r < utf8.RuneSelf {
		s.ascii[r] = d.step(s, r)
		return s.ascii[r]
	}
	to := s.nonASCII[r]
	if to == nil {
		to = d.step(s, r)
		s.nonASCII[r] = to
		d.memoryBudget -= 32
	}
	return to
}

// step runs the program for one character.
func (d *dfa) step(s *dfaState, r rune) *dfaState {
	var threads []uint32
	done := make([]bool, len(d.prog.Inst))
	todo := append([]uint32{uint32(d.prog.Start)}, s.threads...) // a match may begin anywhere
	for ; len(todo) > 0; todo = todo[1:] {
		if done[todo[0]] {
			continue
		}
		done[todo[0]] = true
		switch inst := &d.prog.Inst[todo[0]]; inst.Op {
		case syntax.InstMatch:
			return d.ensureState(nil, textBoundary, true)
		case syntax.InstAlt, syntax.InstAltMatch:
			todo = append(todo, inst.Out, inst.Arg)
		case syntax.InstCapture, syntax.InstNop:
			todo = append(todo, inst.Out)
		case syntax.InstEmptyWidth:
			if inst.MatchEmptyWidth(s.prevRune, r) {
				todo = append(todo, inst.Out)
			}
		case syntax.InstRune, syntax.InstRune1, syntax.InstRuneAny, syntax.InstRuneAnyNotNL:
			if inst.MatchRune(r) {
				threads = append(threads, inst.Out)
			}
		}
	}
	if !d.hasAssertions || syntax.IsWordChar(r) {
		r = 'a'
	} else if r != '\n' {
		r = ' '
	}
	slices.Sort(threads)
	return d.ensureState(slices.Compact(threads), r, false)
}

// ensureState returns the state with these properties, creating it if needed.
func (d *dfa) ensureState(threads []uint32, before rune, matched bool) *dfaState {
	key := fmt.Sprint(threads, before, matched)
	if d.states[key] == nil {
		d.states[key] = &dfaState{threads: threads, prevRune: before, matched: matched, nonASCII: map[rune]*dfaState{}}
		d.memoryBudget -= 1300 + 2*len(key)
	}
	return d.states[key]
}
