package collector

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/pkg/record"
)

func TestUserHandlerGetsWhatPassesBothFilters(t *testing.T) {
	var got string
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl"}, Extra: []UserHandler{{
		Name:       "own",
		Filter:     record.Filter{Level: record.Warn},
		FilterExpr: "logger=orders or seq=4",
		Handle: func(lines Lines) error {
			got += string(lines)
			return nil
		},
	}}})
	p := newPublisher("shop", "w1")
	p.log(1, record.Info, "orders", "a")
	p.log(1, record.Warn, "orders", "b")
	p.log(3, record.Warn, "trades", "c")
	r.enqueue(p, 1, 5)
	r.commitNext()
	r.close()
	if want := p.text(2, 4); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestWrongHandlerOptionIsOneProblemWithAnExample(t *testing.T) {
	check := func(cfg Config, want string) {
		t.Helper()
		_, err := cfg.resolve()
		problems := problem.FromError(err)
		if len(problems) != 1 || problems[0].Example == "" {
			t.Errorf("%q: got %v, want one problem with an example", cfg.Handlers, err)
		} else if text := err.Error(); !strings.Contains(text, want) || strings.Contains(text, "\n") {
			t.Errorf("got %q, want one line with %q", text, want)
		}
	}
	for urls, want := range map[string]string{
		"default://logs":               "takes no path",
		"default://every=24h":          "options begin with ?",
		"default:// default://?keep=1": "repeats default://",
		"default://?level=warn":        "default:// console://stderr?level=warn",
		"default://?filter=a=1":        `"default://?filter=a=1": option "filter" has no meaning`,
		"default://?tz=Mars otlp://h":  `"default://?tz=Mars": tz: must be local, UTC, or an IANA time zone`,
		"default://?dated=daily":       `"daily" is not one of true, false`,
		"console://?dated=true":        "no meaning for console",
		"console://?since=6d":          "no meaning for console",
		"otlp://h?since=soon":          `since: "soon" is neither a duration nor a time`,

		"console://?filter=msg~^[a-z]+$":          "cannot use ~",
		"console://?filter=a=1+or+not+(msg!~x)":   "cannot use ~",
		"console://?filter=~x":                    "cannot use ~",
		"console://?filter=a=1+or+time>1h":        "cannot compare time",
		"console://?filter=logbraid_job=last":     "cannot compare logbraid_job",
		"console://?filter=a=1+and":               "filter: at its end:",
		"console://?filter=level=loud":            `filter: at "loud":`,
		"console://?filter=url=https://x":         "%3A//",
		"otlp://h?filter=a=1":                     "use level, logger, app or worker",
		"json://logs/a.jsonl?filter=a=1 otlp://h": "needs a JSON file",
	} {
		check(Config{Handlers: strings.Fields(urls)}, want)
	}
	own := UserHandler{Name: "own", FilterExpr: "msg~x", Handle: func(Lines) error { return nil }}
	check(Config{Extra: []UserHandler{own}}, "FilterExpr: a handler cannot use ~")
}

func TestRefusalOfAStandardStreamSuggestsTheConsole(t *testing.T) {
	for url, want := range map[string]string{
		"json:///dev/stdout":             "console://stdout?format=json",
		"json://stdout":                  "console://stdout?format=json",
		"file:///dev/stderr":             "console://stderr",
		"file:///dev/stderr?format=json": "console://stderr?format=json",
		"json:///elsewhere/stdout":       "/logs/stdout",
	} {
		cfg := Config{Handlers: []string{url}}
		_, err := cfg.resolve()
		if problems := problem.FromError(err); len(problems) != 1 || !strings.HasSuffix(problems[0].Example, want) {
			t.Errorf("%s: got %v, want one problem whose example ends in %s", url, err, want)
		}
	}
}
