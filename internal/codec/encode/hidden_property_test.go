package encode

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Inlined is exported so that a struct can embed a pointer to it.
type Inlined struct{ V any }

// randomShape nests the results of leaf in pointers, lists, maps and structs, with and without interfaces between them.
func randomShape(r *rand.Rand, depth int, leaf func(text string) any) any {
	text := fmt.Sprintf("text-%d;", r.Int())
	if depth == 0 {
		return leaf(text)
	}
	a, b := randomShape(r, depth-1, leaf), randomShape(r, r.IntN(depth), leaf)
	typed := reflect.New(reflect.StructOf([]reflect.StructField{{Name: "Tokens", Type: reflect.TypeOf(a)}})).Elem()
	typed.Field(0).Set(reflect.ValueOf(a))
	type embedding struct {
		*Inlined
		B any
	}
	return testutil.OneOf[any](r, []any{a, b}, map[string]any{text: a, "b": b}, twoValues{a, b}, embedding{&Inlined{a}, b},
		typed.Interface(), typed.Field(0).Addr().Interface())
}

// The leaves come close to the rule's conditions without meeting them.
func TestPlainDataMatchesEncodingJSON(t *testing.T) {
	for seed := range long.Or[uint64](3000, 100_000) {
		r := rand.New(rand.NewPCG(seed, 0))
		v := randomShape(r, r.IntN(6), func(text string) any {
			return testutil.OneOf[any](r, text, 7, []func(){}, (*withCallback)(nil), []*withMarshaler{{}}, &withMutex{Name: text},
				enumString(text), readableSecret(text), starredBytes(text), withString{"pg://a:b@c", "", starredMap{"a": text}})
		})
		if got, want := string(AppendValue(nil, v)), plainJSON(t, v); got != want {
			t.Fatalf("seed %d:\n got %s\nwant %s", seed, got, want)
		}
	}
}

func TestLiveStructHasTheStringsThatFmtPrints(t *testing.T) {
	texts := regexp.MustCompile(`text-\d+;`)
	for seed := range long.Or[uint64](3000, 100_000) {
		r := rand.New(rand.NewPCG(seed, 0))
		v := inLive(randomShape(r, r.IntN(6), func(text string) any {
			return testutil.OneOf[any](r, text, text, 7, enumString(text), &withMutex{Name: text})
		}))
		want := texts.FindAllString(fmt.Sprint(v), -1)
		for _, got := range [][]byte{AppendValue(nil, v), AppendValueAsText(nil, v)} {
			if !json.Valid(got) || !slices.Equal(texts.FindAllString(string(got), -1), want) {
				t.Fatalf("seed %d: got %s, want the strings of %v", seed, got, v)
			}
		}
	}
}
