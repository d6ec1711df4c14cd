package logrusmask

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }

type formatFunc func(*logrus.Entry) ([]byte, error)

func (f formatFunc) Format(e *logrus.Entry) ([]byte, error) { return f(e) }

func pairs(format string) formatFunc {
	return func(e *logrus.Entry) ([]byte, error) {
		line := []byte(e.Message)
		for _, key := range slices.Sorted(maps.Keys(e.Data)) {
			line = fmt.Appendf(line, format, key, e.Data[key])
		}
		return line, nil
	}
}

var layouts = map[string]formatFunc{
	"text":    new(logrus.TextFormatter).Format,
	"colours": (&logrus.TextFormatter{ForceColors: true, DisableTimestamp: true}).Format,
	"JSON":    new(logrus.JSONFormatter).Format,
	"pairs":   pairs(" %s=%v"),
	"boxes":   pairs("│%s→%v"),
}

// pieces are few and overlap, so that a masked text is often somewhere else in the output.
var pieces = []string{
	"id", "user", "user_id", "ada", "Ada", "n", "7", "712", "0.25", "info", " ", " ", "=", "/", "*", "!?", `"`, "<", `\`, `\n`, "\n", `\u00`,
	"größe", "Gr\xc3", "\xb6", "张", "张三", "\x1b[31m", "\x1b[",
}

type generator struct{ *rand.Rand }

func oneOf[T any](g generator, all ...T) T { return all[g.IntN(len(all))] }

func (g generator) text() (text string) {
	for range g.IntN(5) {
		text += oneOf(g, pieces...)
	}
	return text
}

func (g generator) entry() *logrus.Entry {
	e := &logrus.Entry{Message: g.text(), Level: logrus.InfoLevel, Time: time.Unix(1.8e9, 0).UTC(), Data: logrus.Fields{}}
	for range g.IntN(4) {
		e.Data[oneOf(g, "id", "user", "user_id", "n", "ada")] = oneOf[any](g,
			g.text(), g.text(), g.text(), errors.New(g.text()), []byte(g.text()), []string{g.text()}, &struct{ Name *string }{new(g.text())},
			7, 712, 0.25, 1e7, int64(7), true, nil, 7*time.Second,
		)
	}
	return e
}

// formatter returns a layout that may replace a piece in its line, in the message, or in one field.
func (g generator) formatter() formatFunc {
	layout := layouts[oneOf(g, slices.Sorted(maps.Keys(layouts))...)]
	replace := strings.NewReplacer(oneOf(g, pieces...), oneOf(g, "***", "", "[pii]", "7", "ada")).Replace
	where, key := g.IntN(4), oneOf(g, "id", "user", "n")
	return func(e *logrus.Entry) ([]byte, error) {
		switch value, isSet := e.Data[key]; {
		case where == 0:
			line, err := layout(e)
			return []byte(replace(string(line))), err
		case where == 1:
			e.Message = replace(e.Message)
		case where == 2 && isSet:
			e.Data[key] = replace(fmt.Sprint(value))
		case isSet:
			e.Data[key] = "***"
		}
		return layout(e)
	}
}

func TestCheckNeverPassesWhatTheFullRuleMasks(t *testing.T) {
	passed, masked := 0, 0
	for seed := range uint64(5000) {
		g := generator{rand.New(rand.NewPCG(seed, 1))}
		e, f := g.entry(), g.formatter()
		s := NewSnapshot(e)
		out := firstOutput(f, nil, s, Call{}).text
		isWhole, hasOpaque := s.isShownIn(out)
		result, _ := newMaskProbe(f, nil, s, out).maskEntry(e, Call{})
		isMasked := fmt.Sprint(result.Message, result.Data) != fmt.Sprint(e.Message, e.Data)
		if isMasked {
			masked++
		}
		if !isWhole || hasOpaque {
			continue
		}
		passed++
		if lacksMessage, keys := lackingParts(e, out); lacksMessage || keys != nil || isMasked {
			t.Fatalf("seed %d: %q passes for %q %q, but the full rule gives %q %q", seed, out, e.Message, e.Data, result.Message, result.Data)
		}
	}
	if passed < 300 || masked < 300 {
		t.Errorf("%d entries passed and %d were masked, want 300 of each", passed, masked)
	}
}

func TestResultIsWhatWasLoggedWithStars(t *testing.T) {
	for seed := range uint64(5000) {
		g := generator{rand.New(rand.NewPCG(seed, 2))}
		e := g.entry()
		before := fmt.Sprint(e.Message, e.Data)
		result := apply(g.formatter(), e, Call{Follows: seed%2 == 0})
		isRight := hasOnlyStarsAdded(result.Message, e.Message) && len(result.Data) == len(e.Data) && fmt.Sprint(e.Message, e.Data) == before
		for key, logged := range e.Data {
			stored := result.Data[key]
			isSame := fmt.Sprintf("%#v", stored) == fmt.Sprintf("%#v", logged)
			if _, isString := logged.(string); isString || isError(logged) {
				isSame = hasOnlyStarsAdded(fmt.Sprint(stored), fmt.Sprint(logged))
			}
			isRight = isRight && (isSame || stored == hiddenText)
		}
		if !isRight {
			t.Fatalf("seed %d: logged %q, got %q %q", seed, before, result.Message, result.Data)
		}
	}
}

// apply returns what the log gets for e.
func apply(f logrus.Formatter, e *logrus.Entry, call Call) *logrus.Entry {
	s := NewSnapshot(e)
	defer s.Free()
	new(Masker).Apply(f, nil, s, call)
	return &logrus.Entry{Message: s.Entry.Message, Data: s.data()}
}

func TestResultIsTheSameIfTheFormatterChangesTheEntrysOwnFields(t *testing.T) {
	changed := 0
	for seed := range uint64(5000) {
		g := generator{rand.New(rand.NewPCG(seed, 3))}
		e, f := g.entry(), g.formatter()
		own := copyEntry(e)
		got, want := apply(f, own, Call{OwnsFields: true}), apply(f, e, Call{})
		if fmt.Sprint(got.Message, got.Data) != fmt.Sprint(want.Message, want.Data) {
			t.Fatalf("seed %d: got %q %q, want %q %q", seed, got.Message, got.Data, want.Message, want.Data)
		}
		if fmt.Sprint(own.Data) != fmt.Sprint(e.Data) {
			changed++
		}
	}
	if changed < 300 {
		t.Errorf("the formatter changed the fields of %d entries, want 300", changed)
	}
}

// hasOnlyStarsAdded reports whether stored is logged with some parts replaced by hiddenText.
func hasOnlyStarsAdded(stored, logged string) bool {
	if rest, found := strings.CutPrefix(stored, hiddenText); found {
		for i := range len(logged) + 1 {
			if hasOnlyStarsAdded(rest, logged[i:]) {
				return true
			}
		}
	}
	if stored == "" || logged == "" {
		return stored == logged
	}
	return stored[0] == logged[0] && hasOnlyStarsAdded(stored[1:], logged[1:])
}

func TestHarmlessFormatterIsCalledOnceAndCheckedWithoutAllocation(t *testing.T) {
	e := &logrus.Entry{Message: "loaded \"712\" rows\n<größe>", Level: logrus.InfoLevel, Data: logrus.Fields{
		"id": 712, "user_id": int64(7), "path": `C:\new\712\id`, "loss": 1e7, "ok": true, "took": time.Second, "error": errors.New("a & b"),
	}}
	for name, layout := range layouts {
		calls := 0
		counted := formatFunc(func(e *logrus.Entry) ([]byte, error) {
			calls++
			return layout(e)
		})
		if result := apply(counted, e, Call{}); result.Message != e.Message || !maps.Equal(result.Data, e.Data) || calls != 1 {
			t.Errorf("%s: got %v after %d calls, want the entry after one", name, result, calls)
		}
		line, _ := layout(e)
		s := NewSnapshot(e)
		if isWhole, _ := s.isShownIn(asString(line)); !isWhole {
			t.Errorf("%s: the check does not pass %q", name, line)
		}
		if testutil.Race { // the race detector empties the pools of fmt and encoding/json
			continue
		}
		if allocations := testing.AllocsPerRun(100, func() { s.isShownIn(asString(line)) }); allocations > 0 {
			t.Errorf("%s: the check made %v allocations, want none", name, allocations)
		}
	}
}

func TestCheckPassesTextsThatArePartsOfOthers(t *testing.T) {
	for _, data := range []logrus.Fields{{"id": 7, "user_id": 8}, {"code": "ok", "status.code": 200}, {"a": "orders", "path": "/orders/7"}} {
		e := &logrus.Entry{Message: "done", Level: logrus.InfoLevel, Data: data}
		for name, layout := range layouts {
			line, _ := layout(e)
			if isWhole, _ := NewSnapshot(e).isShownIn(asString(line)); !isWhole {
				t.Errorf("%s: the check does not pass %q", name, line)
			}
		}
	}
}
