package filter

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/query/arith"
)

// formulaComparison reads a comparison of a row that has arithmetic on either side. If none follows, it reads nothing and
// returns nil.
func (p *parser) formulaComparison() *Expr {
	if p.column == nil || p.seesKeyword("not") {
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
		key, err := p.column("(" + name.text + ")-(" + right + ")")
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

// rightSide returns the arithmetic that follows a comparison's operator, and its end; "" if a value follows. Values such as
// 2026-03-01 and eu-west look like arithmetic, so opposite a single column it takes an operator and a function.
func (p formulaParser) rightSide(leftIsFormula bool) (text string, end int) {
	start := p.at
	p.operands = nil
	e := p.sum()
	text = strings.TrimSpace(p.text[start:p.at])
	ended := p.atEnd() || p.sees(")") || !strings.HasSuffix(p.text[:p.at], text) // a space follows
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
