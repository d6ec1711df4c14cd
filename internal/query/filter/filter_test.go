package filter

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func line(msg, fields string) []byte {
	return fmt.Appendf(nil, `{"time":"2026-11-21T12:00:01.000000000Z","level":"info","logger":"etl","msg":%s,%s,"app":"etl","worker":"w1","run":"R","seq":1}`,
		jsonline.AppendString(nil, msg), fields)
}

func parseSpec(t *testing.T, s Spec) Filter {
	t.Helper()
	f, err := s.Parse(time.Now())
	testutil.Must(t, err)
	return f
}

func TestWhere(t *testing.T) {
	l := line("a=b", `"gain":-0.5,"id":1790000000000000007,"side":"buy","code":"007","ok":true,"none":null,"took":0.25,"err":"<nil>",`+
		`"request":{"status":503,"peer":{"port":80}},"a.b":1,"x<y":2,"empty":"","spaced":" s"`)
	for want, conditions := range map[bool][]string{
		true: {"gain<=0", "gain <= -.5", "gain!=0", "gain<>0", "gain=-5e-1", "gain==-0.5", "gain>-1 & gain<0",
			"id=1790000000000000007", "id>1790000000000000006", "id!=1790000000000000008",
			"side=buy", `side="buy"`, "side = 'buy'", "side<sell", "side!=1", "code=007", `code<"1"`, "code<8", "ok=true", "ok=True", "ok!=false",
			"none=null", "side!=null", "took>=250ms", "err=<nil>", "request.status>=500", "request.peer.port=80", "a.b=1", `"x<y"=2`,
			"empty=", "spaced= s", "msg=a=b", "level<warn", "level>debug", "level=INFO", "time>2026-11-21T12:00Z", "seq<2"},
		false: {"gain>0", "gain<-0.5", "gain!=-0.50", "gain>0 & gain<1", "gain=1 & gain=-0.5", "gain<zero",
			"id=1790000000000000008", "id<1790000000000000007", "side=bu", "side>0", "code=7", "code>8", "ok>0",
			"none!=1", "none<1", "none!=null", "missing!=1", "missing=", "took>1s", "status=503", "level>=error", "time<2026-11-21T12:00Z"},
	} {
		for _, text := range conditions {
			if got := NewMatcher(parseSpec(t, Spec{Where: strings.Split(text, " & ")})).Match(l); got != want {
				t.Errorf("%s: %v", text, got)
			}
		}
	}
	for _, text := range []string{"", "gain", "=1", "gain<", "level>loud", "time>soon"} {
		if _, err := ParseCondition(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
	if r := (record.Record{Line: l}); !r.Has("id", "1790000000000000007") || r.Has("id", "1790000000000000008") {
		t.Error("Record.Has rounds")
	}
}

func TestGrepMatchesDisplayedText(t *testing.T) {
	l := line(`INFO:etl:said "no"`, `"error":"open \"a b\"","stack":"Traceback:\n  File \"C:\\job.py\", line 3\n\tKeyError: 'x'"`)
	shown := strings.Split(strings.TrimSpace(string(record.AppendText(nil, l, record.TextOptions{Stack: true}))), "\n")
	expressions := []string{`open "a b"`, `line 3$`, `stack=.*Traceback.*KeyError`, `INFO:etl:said`}
	for _, text := range shown {
		expressions = append(expressions, "^"+regexp.QuoteMeta(text)+"$")
	}
	for _, expression := range expressions {
		if !NewMatcher(parseSpec(t, Spec{Grep: []string{expression}})).Match(l) {
			t.Errorf("%s is not found in %q", expression, shown)
		}
	}
	if NewMatcher(parseSpec(t, Spec{Grep: []string{`"no" said`}})).Match(l) {
		t.Error("what is not there is found")
	}
}

func TestHintsExplainEmptyResult(t *testing.T) {
	l := line("m", `"gain":1,"fields.run":5,"userID":2,"code":"7","tags":["eu"],"request":{"status":200}`)
	for where, want := range map[string]string{
		"gian<0":      `did you mean "gain"?`,
		"userid=2":    `did you mean "userID"?`,
		"status=200":  `did you mean "request.status"?`,
		"elephant=1":  ` fields" lists`,
		"gain=>0":     `compared with the text ">0"`,
		"gain<1,5":    `compared with the text "1,5": 1`,
		"msg>5":       `"msg" is not a number: 1`,
		"run=5":       `did you mean "fields.run"?`,
		"worker=none": "",
		"gain=2":      "",

		"code=7 and gain>0": "for several conditions use --filter",
		"code=7,gain=1":     "for several conditions use --filter",
		"code=7,8":          "for a list of values use --filter",
		"code=7*":           "for a pattern use --filter",
		"code=~7":           "for a regular expression use --filter",
		"code='7,8'":        "",
		"tags=eu":           "--filter compares its elements",
	} {
		f := parseSpec(t, Spec{Where: []string{where}})
		m, h := NewMatcher(f), NewHints(f)
		h.Add(l)
		matched := m.Match(l)
		if got := strings.Join(slices.Concat(Warnings(m), h.Notes()), "\n"); matched || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %v, %q; want %s", where, matched, got, want)
		}
	}
}

// The prefilter must pass every record that matches the expression, or that has the fields.
func FuzzPrefilter(f *testing.F) {
	f.Add(`timeout|refused`, "connect: timeout after 5 s")
	f.Add(`(bell|x1bell)+ x`, "\x1bell x")
	f.Add(`\\u202eff`, "\u202eff")
	f.Add(`12345(6|7)`, "\x7f123456")
	f.Add(`a.*[bc]long{2,}`, "a blongg")
	f.Add(`(?i)01.000000z info .*ÄRGER n=1`, "ärger")
	f.Add(`INFO .*BTC-USD "缺少"`, `BTC-USD "缺少"`)
	f.Add(`x`, `: "x`)
	f.Fuzz(func(t *testing.T, expression, msg string) {
		l := line(msg, `"n":1`)
		r, _ := record.Parse(l)
		if s := newPrefilter(Filter{Expr: And(Equal("msg", r.Msg), Equal("n", "1.0"))}); !s.passes(l) {
			t.Errorf("the fields of %s are not found", l)
		}
		re, err := regexp.Compile(expression)
		if err != nil || strings.ContainsAny(msg, "\u017f\u212a") { // these fold to s and k
			return
		}
		// An escape in the text, such as \u202e, is found only together with its backslash.
		if text := r.String(); re.MatchString(text) && (!strings.Contains(text, `\`) || strings.Contains(expression, `\\`)) {
			if s := grepPrefilter(re); !s.passes(l) {
				t.Errorf("%q matches %s, which the prefilter rejects", expression, text)
			}
		}
	})
}
