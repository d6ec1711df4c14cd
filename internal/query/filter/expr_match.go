package filter

// A node is an Expr with the state that one matcher needs to evaluate it.
type node struct {
	op        exprOp
	subs      []*node
	prefilter prefilter // for a leaf
	field     *comparisonState
	text      *dfa
}

func (m *Matcher) compile(e *Expr) *node {
	n := &node{op: e.op}
	switch e.op {
	case exprField:
		n.field, n.prefilter = newComparisonState(e.field), keyPrefilter(e.field.key)
		if e.field.wholeList { // never inside an "or" or a "not", whose notes need the other values too
			n.prefilter = comparisonPrefilter(e.field)
		}
		m.fields = append(m.fields, n.field)
	case exprText:
		n.text, n.prefilter = newDFA(e.text), grepPrefilter(e.text)
	}
	for _, sub := range e.subs {
		n.subs = append(n.subs, m.compile(sub))
	}
	return n
}

func (m *Matcher) matchExpr(line []byte) bool {
	if m.expr == nil {
		return true
	}
	if m.f.Extract != nil {
		m.extended = m.f.Extract.Append(m.extended[:0], line)
		line = m.extended
	}
	result, cause := m.evaluate(m.expr, line)
	if result == unknown {
		cause.typeMismatches++
	}
	return result == yes
}

// evaluate uses three-valued logic, as SQL does. If the result is unknown, cause is a comparison that made it so.
func (m *Matcher) evaluate(n *node, line []byte) (result truth, cause *comparisonState) {
	switch n.op {
	case exprField:
		t := n.field
		t.evaluated++
		if !n.prefilter.passes(line) {
			return no, nil
		}
		value := m.lookup(line, t.key)
		if value != nil && value[0] != 'n' {
			t.present++
			if !t.equaled && t.shouldSample() {
				t.lookForFields(line, t.values...)
			}
		}
		return t.test(value), t
	case exprText:
		if m.matchText(n, line) {
			return yes, nil
		}
		return no, nil
	case exprNot:
		result, cause = m.evaluate(n.subs[0], line)
		return -result, cause
	}
	decisive := no
	if n.op == exprOr {
		decisive = yes
	}
	result = -decisive
	for _, sub := range n.subs {
		switch r, c := m.evaluate(sub, line); r {
		case decisive:
			return r, nil
		case unknown:
			result, cause = r, c
		}
	}
	return result, cause
}

// MatchRow reports whether a JSON object passes the filter's Expr, which must come from [ParseRowExpr].
func (m *Matcher) MatchRow(object []byte) bool {
	m.seesAll = true
	return m.matchExpr(object)
}
