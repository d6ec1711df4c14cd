package encode

import (
	"encoding/json"
	"io"
	"log/slog"
	"math/big"
	"net"
	"sync"
	"testing"
	"time"
)

type (
	starredString  string
	redactedString string
	enumString     string
	brokenString   string
	savedSecret    string // String masks it, and MarshalText does not
	readableSecret string // the reverse
	cardNumber     string // String masks a part, and MarshalText all
	starredBytes   []byte
	starredArray   [2]byte
	starredMap     map[string]string

	// A withCallback is live, and a twoValues only if one of its values is.
	withCallback struct {
		V any
		F func() `json:",omitempty"`
	}
	twoValues struct{ A, B any }

	withString struct {
		Name, Token string
		More        any
	}
	withMutex struct {
		sync.Mutex
		Name   string
		Counts map[string]int
	}
	withLogValue  struct{ Host *string }
	withMarshaler struct{ F func() }
)

func (starredString) String() string                { return "***" }
func (*redactedString) String() string              { return "[REDACTED]" }
func (enumString) String() string                   { return "In progress" }
func (brokenString) String() string                 { panic("unknown value") }
func (savedSecret) String() string                  { return "***" }
func (s savedSecret) MarshalText() ([]byte, error)  { return []byte(s), nil }
func (s readableSecret) String() string             { return string(s) }
func (readableSecret) MarshalText() ([]byte, error) { return []byte("secret"), nil }
func (cardNumber) String() string                   { return "4111***" }
func (cardNumber) MarshalText() ([]byte, error)     { return []byte("card"), nil }
func (starredBytes) String() string                 { return "***" }
func (starredArray) String() string                 { return "***" }
func (starredMap) String() string                   { return "***" }
func (withString) String() string                   { panic("String was called") }
func (v withLogValue) LogValue() slog.Value         { return slog.AnyValue([]*string{v.Host}) }
func (*withMarshaler) MarshalText() ([]byte, error) { return []byte("m"), nil }

func inLive(v any) any { return withCallback{V: v} }

// A hidingCase is a value, and what is stored for it.
type hidingCase struct {
	value any
	want  string
}

func checkHiding(t *testing.T, cases map[string]hidingCase) {
	t.Helper()
	for name, c := range cases {
		if got := string(AppendValue(nil, c.value)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestLiveStructHidesWhatIsBehindPointers(t *testing.T) {
	checkHiding(t, map[string]hidingCase{
		"no pointer":        {inLive([]string{"x"}), `{"V":["x"]}`},
		"outermost pointer": {&withCallback{V: "x"}, `{"V":"x"}`},
		"pointer in a list": {[]*withCallback{{V: "x"}}, `[{"V":"!HIDDEN"}]`},
		"strings":           {inLive(&twoValues{"x", ""}), `{"V":{"A":"!HIDDEN","B":""}}`},
		"list and map":      {inLive(&twoValues{[]int{1}, map[int]int{1: 1}}), `{"V":{"A":"!HIDDEN","B":"!HIDDEN"}}`},
		"marshaler":         {inLive(&twoValues{big.NewInt(7), true}), `{"V":{"A":"!HIDDEN","B":true}}`},
		"numbers":           {inLive(&twoValues{7, new(json.Number("8"))}), `{"V":{"A":7,"B":8}}`},
		"time and error":    {inLive(&twoValues{new(time.Time), io.EOF}), `{"V":{"A":"0001-01-01T00:00:00Z","B":"EOF"}}`},
		"LogValue":          {inLive(&twoValues{withLogValue{new("db")}, "x"}), `{"V":{"A":["db"],"B":"!HIDDEN"}}`},
		"key":               {inLive(map[*string]int{new("x"): 1, new("y"): 1}), `{"V":{"!HIDDEN":1,"!HIDDEN#2":1}}`},
	})
}

func TestWhatMakesAStructLive(t *testing.T) {
	type omitted struct {
		F func() `json:"-"`
		G func() `json:",omitzero"`
	}
	beside := func(v any) any { return twoValues{new("x"), v} }
	checkHiding(t, map[string]hidingCase{
		"channel":            {beside(make(chan int)), `{"A":"!HIDDEN","B":"!TYPE: chan int"}`},
		"list":               {beside([]*withCallback{{}}), `{"A":"!HIDDEN","B":[{"V":null}]}`},
		"empty list":         {beside([]withCallback{}), `{"A":"x","B":[]}`},
		"nil pointer":        {beside((*withCallback)(nil)), `{"A":"x","B":null}`},
		"omitted fields":     {beside(omitted{}), `{"A":"x","B":{}}`},
		"marshaler":          {beside(&withMarshaler{}), `{"A":"x","B":"m"}`},
		"list of marshalers": {beside([]withMarshaler{{}}), `{"A":"x","B":["m"]}`},
		"unusable marshaler": {beside(withMarshaler{}), `{"A":"!HIDDEN","B":{"F":null}}`},
		"fourth level":       {beside(Inlined{Inlined{inLive(1)}}), `{"A":"!HIDDEN","B":{"V":{"V":{"V":1}}}}`},
		"neighbour in a map": {map[string]any{"a": inLive(1), "b": new("x")}, `{"a":{"V":1},"b":"x"}`},
	})
}

func TestLiveStructWithStringHidesCredentials(t *testing.T) {
	checkHiding(t, map[string]hidingCase{
		"not live":  {withString{"pg://a:b@c", "", map[int]int{}}, `{"Name":"pg://a:b@c","Token":"","More":{}}`},
		"name":      {withString{"n", "t", inLive(1)}, `{"Name":"n","Token":"!HIDDEN","More":{"V":1}}`},
		"URL":       {withString{"pg://a:b@c", "", inLive(1)}, `{"Name":"!HIDDEN","Token":"","More":{"V":1}}`},
		"map":       {inLive(&withString{"n", "", map[int]int{}}), `{"V":{"Name":"n","Token":"","More":"!HIDDEN"}}`},
		"slog.Attr": {inLive(slog.Int("rows", 7)), `{"V":{"Key":"rows","Value":7}}`},
	})
}

func TestMutexHidesOnlyMaps(t *testing.T) {
	stats := &withMutex{Name: "n", Counts: map[string]int{"a": 1}}
	type task struct {
		Stats *withMutex
		Tags  *map[string]int
	}
	checkHiding(t, map[string]hidingCase{
		"outermost":        {stats, `{"Name":"n","Counts":{"a":1}}`},
		"behind a pointer": {task{stats, &map[string]int{"b": 2}}, `{"Stats":{"Name":"n","Counts":"!HIDDEN"},"Tags":{"b":2}}`},
	})
}

func TestGuardedMapIsNotRead(t *testing.T) {
	stats := &withMutex{Counts: map[string]int{}}
	var workers sync.WaitGroup
	for range 4 {
		workers.Go(func() {
			for range 200 {
				stats.Lock()
				stats.Counts["rows"]++
				stats.Unlock()
				got := string(AppendValueAsText(nil, twoValues{7, stats}))
				if want := `{"A":7,"B":{"Name":"","Counts":"!HIDDEN"}}`; got != want {
					t.Errorf("got %s, want %s", got, want)
					return
				}
			}
		})
	}
	workers.Wait()
}

func TestTypesThatPrintAMask(t *testing.T) {
	checkHiding(t, map[string]hidingCase{
		"stars":                   {starredString("x"), `"***"`},
		"pointer receiver":        {[]redactedString{"x"}, `["[REDACTED]"]`},
		"revealing marshaler":     {new(savedSecret("x")), `"***"`},
		"stricter marshaler":      {cardNumber("41112222"), `"card"`},
		"stars in the value":      {readableSecret("a***b"), `"secret"`},
		"enum":                    {enumString("x"), `"x"`},
		"String panics":           {brokenString("x"), `"x"`},
		"bytes and map":           {twoValues{starredBytes("x"), starredMap{}}, `{"A":"eA==","B":{}}`},
		"live, enum":              {inLive(enumString("x")), `{"V":"In progress"}`},
		"live, masking marshaler": {inLive(readableSecret("x")), `{"V":"secret"}`},
		"live, bytes":             {inLive(twoValues{starredBytes("x"), starredArray{}}), `{"V":{"A":"***","B":"***"}}`},
		"live, address":           {inLive(net.HardwareAddr{1, 2}), `{"V":"01:02"}`},
		"live, map":               {inLive(starredMap{}), `{"V":"!HIDDEN"}`},
		"live, marshalled bytes":  {inLive(net.IPv6loopback), `{"V":"::1"}`},
	})
}

// A signer prints its name only, so no stock logger shows its seed.
type signer struct {
	Seed net.HardwareAddr
	F    func() `json:",omitempty"`
}

func (signer) String() string { return "signer" }

type shortDigest []byte

func (d shortDigest) String() string { return string(d[:4]) }

func TestByteTypesThatStayHidden(t *testing.T) {
	checkHiding(t, map[string]hidingCase{
		"in a stringer": {signer{Seed: net.HardwareAddr{1, 2}}, `{"Seed":"!HIDDEN"}`},
		"String panics": {inLive(shortDigest{}), `{"V":"!HIDDEN"}`},
	})
}
