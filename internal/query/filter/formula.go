package filter

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/query/arith"
)

// A Formula is parsed arithmetic. The caller gives the operands their meaning: fields of a record, or functions of a group.
type Formula struct {
	*arith.Expr
	Operands []Operand // without duplicates, in the order in which Eval takes their values
}

// An Operand is a name, or a call with its arguments: price, "bytes-in", sum(a-b).
type Operand struct {
	Text   string // without its quotes
	Quoted bool
}

// ParseFormula parses arithmetic, with the same limits as an expression. The error is a [*SyntaxError].
//
//	sum     = product { ("+" | "-") product }
//	product = factor { ("*" | "/") factor }
//	factor  = ("-" | "+") factor | "(" sum ")" | ("abs" | "log10") "(" sum ")" | "round(" sum ["," digits] ")" | number | operand
//	operand = name | name "(" anything ")" | quoted
func ParseFormula(text string) (*Formula, error) {
	p := formulaParser{text: text}
	switch {
	case len(text) > MaxExprLength:
		p.fail(MaxExprLength, fmt.Sprintf("longer than %d bytes", MaxExprLength))
	case !utf8.ValidString(text):
		p.fail(0, "not UTF-8")
	}
	e := p.sum()
	if p.lookingAt(")") {
		p.fail(p.at, `")" without "("`)
	} else if !p.atEnd() {
		p.fail(p.at, msgExpectedOperator)
	}
	if p.err != nil {
		return nil, p.err
	}
	return &Formula{e, p.operands}, nil
}

const msgExpectedOperator = "expected one of + - * /; a name with characters other than letters, digits, _ and . must be in quotes"

// A formulaParser keeps its first error, and then skips to the end of the text.
type formulaParser struct {
	lexer
	depth    int
	operands []Operand
}

func (p *formulaParser) sum() *arith.Expr {
	return p.chain(p.product, "+-", arith.Add, arith.Subtract)
}

func (p *formulaParser) product() *arith.Expr {
	return p.chain(p.factor, "*/", arith.Multiply, arith.Divide)
}

// chain parses operands separated by left-associative operators.
func (p *formulaParser) chain(operand func() *arith.Expr, symbols string, ops ...arith.Op) *arith.Expr {
	e := operand()
	for !p.atEnd() {
		i := strings.IndexByte(symbols, p.text[p.at])
		if i < 0 {
			break
		}
		p.at++
		e = &arith.Expr{Op: ops[i], Left: e, Right: operand()}
	}
	return e
}

var (
	formulaNumberPattern = lazyregexp.New(`^(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?`)
	identifierPattern    = lazyregexp.New(`^[\pL_@][\pL\pM\pN_.@]*`)
	formulaFunctions     = map[string]arith.Op{"abs": arith.Abs, "round": arith.Round, "log10": arith.Log10}
)

func (p *formulaParser) factor() *arith.Expr {
	rest := p.rest()
	start := p.at
	if p.depth > MaxExprDepth {
		p.fail(start, fmt.Sprintf("nested more than %d deep", MaxExprDepth))
		return nil
	}
	p.depth++
	defer func() { p.depth-- }()
	switch {
	case p.accept("-"):
		return &arith.Expr{Op: arith.Negate, Left: p.factor()}
	case p.accept("+"):
		return p.factor()
	case p.accept("("):
		defer p.closeBracket(start)
		return p.sum()
	case p.lookingAt(`"`) || p.lookingAt("'"):
		return p.operand(Operand{p.quoted(true).text, true})
	}
	if number := formulaNumberPattern.FindString(rest); number != "" {
		return p.constant(number)
	}
	name := identifierPattern.FindString(rest)
	if name == "" {
		p.fail(start, `expected a number, a name or "("`)
		return nil
	}
	p.at += len(name)
	if !p.lookingAt("(") {
		return p.operand(Operand{Text: name})
	}
	if op, ok := formulaFunctions[strings.ToLower(name)]; ok {
		return p.function(op)
	}
	size := BracketEnd(p.rest())
	if size < 0 {
		p.fail(p.at, `"(" without ")"`)
		return nil
	}
	p.at += size
	return p.operand(Operand{Text: p.text[start:p.at]})
}

func (p *formulaParser) constant(number string) *arith.Expr {
	value := arith.Parse([]byte("0" + number)) // the leading 0 makes .5 valid
	if !value.Valid() {
		p.fail(p.at, "the number is too large")
		return nil
	}
	p.at += len(number)
	return &arith.Expr{Op: arith.Constant, Value: value}
}

// function parses the bracketed arguments after a function's name.
func (p *formulaParser) function(op arith.Op) *arith.Expr {
	defer p.closeBracket(p.at)
	p.accept("(")
	e := &arith.Expr{Op: op, Left: p.sum()}
	if op != arith.Round || !p.accept(",") {
		return e
	}
	number := formulaNumberPattern.FindString(p.rest())
	digits, err := strconv.Atoi(number)
	if err != nil || digits > arith.MaxDecimalPlaces {
		p.fail(p.at, fmt.Sprintf("expected the number of decimal places, from 0 to %d", arith.MaxDecimalPlaces))
		return nil
	}
	p.at += len(number)
	e.DecimalPlaces = digits
	return e
}

func (p *formulaParser) closeBracket(opened int) {
	if p.atEnd() {
		p.fail(opened, `"(" without ")"`)
	} else if !p.accept(")") {
		p.fail(p.at, msgExpectedOperator)
	}
}

func (p *formulaParser) operand(o Operand) *arith.Expr {
	if !slices.Contains(p.operands, o) {
		p.operands = append(p.operands, o)
	}
	return &arith.Expr{Op: arith.Operand, Index: slices.Index(p.operands, o)}
}
