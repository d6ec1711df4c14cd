package filter

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"unicode/utf8"
)

// A dfa matches a regular expression as grep does, with one table lookup for each character. It fills its tables while it
// reads (a lazy DFA). Package regexp has none, and takes ten times as long for an expression such as [0-9]{22}.
type dfa struct {
	re      *regexp.Regexp // takes over when the tables are full
	prog    *syntax.Prog
	anchors bool // prog has ^, $ or \b, so the character before matters
	edges   bool // prog has ^ or $
	start   *state
	states  map[string]*state
	room    int // bytes that the tables may still take, about
}

// A state is where the search stands between two characters.
type state struct {
	waiting []uint32 // instructions of prog at which a match could go on
	before  rune     // a character of the same kind as the last one, for ^ and \b

	// Where each character leads; nil: not known yet.
	ascii [utf8.RuneSelf]*state
	other map[rune]*state

	matched bool
}

// edge stands before and behind the text.
const edge rune = -1

func newDFA(re *regexp.Regexp) *dfa {
	d := &dfa{re: re, states: map[string]*state{}}
	tree, err := syntax.Parse(re.String(), syntax.Perl)
	if err == nil {
		d.prog, err = syntax.Compile(tree.Simplify())
	}
	if err == nil {
		d.room = 2 << 20
		d.anchors = slices.ContainsFunc(d.prog.Inst, func(inst syntax.Inst) bool { return inst.Op == syntax.InstEmptyWidth })
		d.edges = slices.ContainsFunc(d.prog.Inst, func(inst syntax.Inst) bool {
			return inst.Op == syntax.InstEmptyWidth && syntax.EmptyOp(inst.Arg)&^(syntax.EmptyWordBoundary|syntax.EmptyNoWordBoundary) != 0
		})
	}
	d.start = d.state(nil, edge, false)
	return d
}

// match gives the same answer as the expression's Match.
func (d *dfa) match(text []byte) bool {
	s := d.start
	for i := 0; d.room > 0; {
		for i < len(text) && text[i] < utf8.RuneSelf && s.ascii[text[i]] != nil {
			s, i = s.ascii[text[i]], i+1
			for i < len(text) && text[i] < utf8.RuneSelf && s.ascii[text[i]] == s {
				i++ // most characters change nothing, and then no lookup waits for the one before
			}
		}
		if s.matched { // it leads nowhere, so the loop has stopped there
			return true
		}
		if i == len(text) {
			return d.next(s, edge).matched
		}
		r, size := utf8.DecodeRune(text[i:])
		s, i = d.next(s, r), i+size
	}
	return d.re.Match(text)
}

// next returns where a character leads, and notes it in the tables.
func (d *dfa) next(s *state, r rune) *state {
	if 0 <= r && r < utf8.RuneSelf {
		s.ascii[r] = d.step(s, r)
		return s.ascii[r]
	}
	to := s.other[r]
	if to == nil {
		to = d.step(s, r)
		s.other[r] = to
		d.room -= 32
	}
	return to
}

// step runs the program for one character.
func (d *dfa) step(s *state, r rune) *state {
	var waiting []uint32
	done := make([]bool, len(d.prog.Inst))
	todo := append([]uint32{uint32(d.prog.Start)}, s.waiting...) // a match may begin anywhere
	for ; len(todo) > 0; todo = todo[1:] {
		if done[todo[0]] {
			continue
		}
		done[todo[0]] = true
		switch inst := &d.prog.Inst[todo[0]]; inst.Op {
		case syntax.InstMatch:
			return d.state(nil, edge, true)
		case syntax.InstAlt, syntax.InstAltMatch:
			todo = append(todo, inst.Out, inst.Arg)
		case syntax.InstCapture, syntax.InstNop:
			todo = append(todo, inst.Out)
		case syntax.InstEmptyWidth:
			if inst.MatchEmptyWidth(s.before, r) {
				todo = append(todo, inst.Out)
			}
		case syntax.InstRune, syntax.InstRune1, syntax.InstRuneAny, syntax.InstRuneAnyNotNL:
			if inst.MatchRune(r) {
				waiting = append(waiting, inst.Out)
			}
		}
	}
	if !d.anchors || syntax.IsWordChar(r) {
		r = 'a'
	} else if r != '\n' {
		r = ' '
	}
	slices.Sort(waiting)
	return d.state(slices.Compact(waiting), r, false)
}

// state finds or makes one.
func (d *dfa) state(waiting []uint32, before rune, matched bool) *state {
	key := fmt.Sprint(waiting, before, matched)
	if d.states[key] == nil {
		d.states[key] = &state{waiting: waiting, before: before, matched: matched, other: map[rune]*state{}}
		d.room -= 1300 + 2*len(key)
	}
	return d.states[key]
}
