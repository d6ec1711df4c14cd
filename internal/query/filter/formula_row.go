package filter

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/query/arith"
)

// formulaComparison parses a comparison in a row expression that has arithmetic on either side. If none follows, it consumes
// nothing and returns nil.
func (p *parser) formulaComparison() *Expr {
	if p.column == nil || p.lookingAtKeyword("not") {
		return nil
	}
	ahead := formulaParser{scanner: p.scanner, depth: p.depth}
	left := ahead.sum()
	name := token{text: strings.TrimSpace(p.text[p.at:ahead.at]), at: p.at}
	op := ahead.operator()
	if op == "" {
		return nil
	}
	leftIsFormula := left.Op != arith.Operand
	if right, end := ahead.rightSide(leftIsFormula); right != "" && !strings.HasSuffix(op, "~") {
		key, _, err := p.column("(" + name.text + ")-(" + right + ")")
		if err == nil {
			p.at = end
			return p.comparedWithZero(key, op)
		} else if leftIsFormula {
			p.fail(name.at, err.Error())
			return &Expr{}
		}
	}
	if !leftIsFormula {
		return nil
	}
	p.at = ahead.at
	return &Expr{op: exprField, field: p.comparison(name, op)}
}

// rightSide returns the arithmetic after a comparison's operator and its end offset, or "" if a plain value follows. Values
// such as 2026-03-01 and eu-west look like arithmetic. So if the left side is a single column, the right side must contain
// both an operator and a function.
func (p formulaParser) rightSide(leftIsFormula bool) (text string, end int) {
	start := p.at
	p.operands = nil
	e := p.sum()
	text = strings.TrimSpace(p.text[start:p.at])
	ended := p.atEnd() || p.lookingAt(")") || !strings.HasSuffix(p.text[:p.at], text) // a space follows
	if p.err != nil || !ended || e.Op == arith.Constant {
		return "", 0
	}
	isFunction := func(o Operand) bool { return !o.Quoted && (o.Text == "count" || strings.Contains(o.Text, "(")) }
	if leftIsFormula || e.Op != arith.Operand && slices.ContainsFunc(p.operands, isFunction) {
		return text, p.at
	}
	return "", 0
}

func (p *parser) comparedWithZero(key, op string) *Expr {
	c := &comparison{key: key, negated: op == "!="}
	if c.negated {
		op = "="
	}
	_ = c.add(op, "0", false, p.now) // fails only for a time or a level
	return &Expr{op: exprField, field: c}
}
