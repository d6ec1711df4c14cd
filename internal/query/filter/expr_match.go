package filter

// A node is an Expr with what one matcher needs to evaluate it.
type node struct {
	op    exprOp
	subs  []*node
	sieve sieve // of a leaf
	field *fieldTest
	text  *dfa
}

func (m *Matcher) compile(e *Expr) *node {
	n := &node{op: e.op}
	switch e.op {
	case exprField:
		n.field, n.sieve = newFieldTest(e.field), newSieve(Filter{Where: []Condition{{key: e.field.key, op: "!="}}})
		m.fields = append(m.fields, n.field)
	case exprText:
		n.text, n.sieve = newDFA(e.text), newSieve(Filter{Grep: e.text})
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
	result, cause := m.evaluate(m.expr, line)
	if result == unknown {
		cause.misfits++
	}
	return result == yes
}

// evaluate uses three-valued logic, as SQL does. With unknown it returns a comparison that caused it.
func (m *Matcher) evaluate(n *node, line []byte) (result truth, cause *fieldTest) {
	switch n.op {
	case exprField:
		t := n.field
		t.evaluated++
		if !n.sieve.passes(line) {
			return no, nil
		}
		value := m.lookup(line, t.key)
		if value != nil && value[0] != 'n' {
			t.present++
			if !t.equaled && t.picks() {
				t.lookForFields(line, t.values...)
			}
		}
		return t.test(value), t
	case exprText:
		if n.sieve.passes(line) && m.matchText(n.text, line) {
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

// MatchRow reports whether a JSON object passes the filter's Expr, which is one of [ParseRowExpr].
func (m *Matcher) MatchRow(object []byte) bool {
	m.seesAll = true
	return m.matchExpr(object)
}
