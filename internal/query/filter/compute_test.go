package filter

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestComputedValues(t *testing.T) {
	record := line("took 12 ms", `"a":7,"b":2,"a-b":100,"id":18446744073709551615,"low":-9223372036854775808,"wait":"1.5s","in":{"n":3},"nil":null`)
	for _, c := range [][3]string{ // the formula, the value, a note
		{"a-b", "5"}, {`"a-b"+1`, "101"}, {"'a-b' / -b", "-50"}, {"a/b", "3.5"}, {"a-b-1", "4"}, {"1+a*b", "15"}, {"(1+a)*b", "16"},
		{"8/b/b", "2"}, {"in.n*.5", "1.5"}, {"ms*2", "24"}, {"twice+1", "15"}, {"seq-seq", "0"}, {"1e3+007", "1007"},
		{"id-1", "18446744073709551614"}, {"id+id", "36893488147419103230"}, {"id/5", "3689348814741910323"},
		{"-low", "9223372036854775808"}, {"abs(low)", "9223372036854775808"}, {"low/-1", "9223372036854775808"},
		{"low-1", "-9223372036854775809"}, {"round(id)", "18446744073709551615"}, {"id*0.5", "9.223372036854776e+18"}, {"id-1e3", "18446744073709550615"},
		{"round(2.5)", "3"}, {"round(-2.5)", "-3"}, {"round(-0.2)", "0"}, {"ROUND(2.675, 2)", "2.68"}, {"round(1e300,15)", "1e+300"},
		{"log10(1000)", "3"}, {"log10(0.001)", "-3"}, {"number(wait)*2", "3"}, {"missing*0", ""}, {"nil+1", ""},
		{"wait*2", "", "number(wait) reads"}, {"a/0", "", "division by zero"}, {"a/(0.5-0.5)", "", "division by zero"},
		{"log10(0)", "", "log10"}, {"log10(-a)", "", "log10"}, {"1e308*10", "", "overflow"},
	} {
		f, err := Spec{Extract: []string{`(?<ms>\d+) ms`}, Compute: []string{"twice = 2*a", "x=" + c[0]}}.Parse(time.Now())
		if err != nil {
			t.Errorf("%s: %v", c[0], err)
			continue
		}
		value := jsonline.Lookup(f.Derived.Append(nil, record), "x")
		notes := strings.Join(Warnings(NewMatcher(f)), "\n")
		if string(value) != c[1] || !strings.Contains(notes, c[2]) || c[2] == "" && notes != "" {
			t.Errorf("%s is %s with notes %q; want %q", c[0], value, notes, c[1:])
		}
	}
}

func TestComputeDoesNotOverwriteLoggedField(t *testing.T) {
	f, _ := Spec{Compute: []string{"a=a*2"}}.Parse(time.Now())
	record := line("m", `"a":7`)
	if got, notes := f.Derived.Append(nil, record), Warnings(NewMatcher(f)); string(got) != string(record) || len(notes) != 1 {
		t.Errorf("%s, %q", got, notes)
	}
}

func TestInvalidCompute(t *testing.T) {
	for text, reason := range map[string]string{
		"a-b": "must begin with", "=1": "must begin with", "level=1": "reserved", "x=": "expected a number", "x=a+": "expected a number",
		"x=a b": "must be in quotes", "x=a%2": "expected one of", "x=5xx": "must be in quotes", "x=(a": `"(" without`, "x=a)": `")" without`,
		"x=sqrt(a)": "is not one of", "x=sum(a)": "is not one of", "x=abs(a,1)": "expected one of", "x=round(a,16)": "decimal places",
		"x=round(a,b)": "decimal places", "x=1e999": "too large", `x="a`: "unterminated quote", "x=\xff": "UTF-8",
	} {
		if _, err := (Spec{Compute: []string{text}}).Parse(time.Now()); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: %v; want %s", text, err, reason)
		}
	}
}

// The parser stops at the first level past the limit, however many follow.
func TestFormulaLimits(t *testing.T) {
	for _, level := range [][2]string{{"(", ")"}, {"abs(", ")"}, {"-", ""}} {
		nested := func(n int) string { return strings.Repeat(level[0], n) + "a" + strings.Repeat(level[1], n) }
		if _, err := ParseFormula(nested(MaxExprDepth)); err != nil {
			t.Error(err)
		}
		for _, n := range []int{MaxExprDepth + 1, 1500} {
			_, err := ParseFormula(nested(n))
			refused, ok := errors.AsType[*SyntaxError](err)
			if !ok || refused.Reason != "nested more than 32 deep" || refused.Offset != (MaxExprDepth+1)*len(level[0]) {
				t.Errorf("%d times %s: %v", n, level[0], err)
			}
		}
		if _, err := ParseFormula(nested(1_000_000)); err == nil || !strings.HasPrefix(err.Error(), "longer than 8192 bytes") {
			t.Errorf("a million times %s: %v", level[0], err)
		}
	}
}

// The name of a computed field is not misspelt, so its note points at the formula and suggests no other field.
func TestHintForAFieldThatIsNeverComputed(t *testing.T) {
	for formulas, want := range map[string]string{
		"y=a/0":         `"y" could not be computed for any record; its formula needs a number in "a"`,
		"y=a*wait+a":    `"y" could not be computed for any record; its formula needs a number in "a" and "wait"`,
		"y=1/0":         `"y" could not be computed for any record`,
		"y=x*2 x=a+1":   `"y" could not be computed for any record; it uses "x", so give that --compute first`,
		"x=a+1 y=x*2":   "",
		"y=a*2 y=a*a/0": "",
	} {
		f, err := Spec{Compute: strings.Fields(formulas)}.Parse(time.Now())
		testutil.Must(t, err)
		h := NewHints(f, "y")
		h.Add(line("m", `"a":7,"wait":"1s"`))
		if got := strings.Join(h.Notes(), "\n"); got != want {
			t.Errorf("%s: %q, want %q", formulas, got, want)
		}
	}
}

func TestComputeDoesNotSuggestNumberForTime(t *testing.T) {
	f, _ := Spec{Compute: []string{"x=time-1"}}.Parse(time.Now())
	f.Derived.Append(nil, line("m", `"a":7`))
	if notes := Warnings(NewMatcher(f)); len(notes) != 1 || strings.Contains(notes[0], "number(time)") || !strings.Contains(notes[0], "span(time)") {
		t.Errorf("%q", notes)
	}
}
