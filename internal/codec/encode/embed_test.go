//go:build goexperiment.jsonv2

package encode

import (
	"encoding/json"
	"log/slog"
	"reflect"
	"testing"
)

type (
	tenant struct {
		ID    int    `json:"tenant_id"`
		Token string `json:"token"`
	}
	withExtras struct {
		Extras map[string]int `json:",embed"`
		Last   int
	}
	maskedTenant struct{ Token string }
)

func (maskedTenant) LogValue() slog.Value { return slog.StringValue("***") }

// structWith returns a struct with a field for each pair of a json tag and a value. The fields are named A, B and so on.
func structWith(pairs ...any) any {
	var fields []reflect.StructField
	for i := 0; i < len(pairs); i += 2 {
		tag := reflect.StructTag(`json:"` + pairs[i].(string) + `"`)
		fields = append(fields, reflect.StructField{Name: string(rune('A' + i/2)), Tag: tag, Type: reflect.TypeOf(pairs[i+1])})
	}
	v := reflect.New(reflect.StructOf(fields)).Elem()
	for i := range fields {
		v.Field(i).Set(reflect.ValueOf(pairs[2*i+1]))
	}
	return v.Interface()
}

func TestEmbedOptionMatchesEncodingJSON(t *testing.T) {
	extras := map[string]int{"b": 2, "a": 1}
	for name, v := range map[string]any{
		"struct":                 structWith("", 1, ",embed", tenant{7, "t"}, "", 2),
		"hidden by its key":      structWith(",embed", tenant{7, "t"}, "token,omitempty", ""),
		"same Go name":           structWith("id", 1, ",embed", structWith("tenant_id", 7, "region", "eu")),
		"pointer":                structWith(",embed", &struct{ N int }{1}),
		"nil pointer":            structWith(",embed", (*tenant)(nil)),
		"further option":         structWith(",embed,omitempty", tenant{}),
		"with a name":            structWith("tenant,embed", tenant{}),
		"named embed":            structWith("embed", tenant{}),
		"number":                 structWith(",embed", 1),
		"map":                    structWith(",embed", extras, "", 1),
		"only a map":             structWith(",embed", extras),
		"pointer to a map":       structWith("", 1, ",embed", &extras),
		"pointer to a nil map":   structWith("", 1, ",embed", new(map[string]int)),
		"empty map":              structWith("", 1, ",embed", map[string]int{}),
		"map with other keys":    structWith(",embed", map[int]int{1: 2}),
		"two maps":               structWith(",embed", extras, ",embed", extras, "", 1),
		"map of an inner struct": structWith(",embed", withExtras{extras, 3}, "", 1),
		"shallower map":          structWith(",embed", withExtras{extras, 3}, ",embed", map[string]int{"c": 4}),
		"raw JSON":               structWith(",embed", json.RawMessage(`{"a": {"b": 1}}`), "", 1),
		"empty raw JSON":         structWith(",embed", json.RawMessage{}, "", 1),
		"empty object":           structWith("", 1, ",embed", json.RawMessage(`{ }`)),
	} {
		want := plainJSON(t, v)
		if plain, asText := string(AppendValue(nil, v)), string(AppendValueAsText(nil, v)); plain != want || asText != want {
			t.Errorf("%s: got %s, and as text %s; want %s", name, plain, asText, want)
		}
	}
}

func TestEmbedOptionLosesAndRevealsNothing(t *testing.T) {
	checkHiding(t, map[string]hidingCase{
		"repeated key": {structWith("", 1, ",embed", map[string]int{"A": 2}), `{"A#2":1,"A":2}`},
		"no object":    {structWith("", 1, ",embed", json.RawMessage(`[2]`)), `{"A":1,"B":[2]}`},
		"LogValue":     {structWith(",embed", maskedTenant{"t"}), `{"A":"***"}`},
		"mutex":        {structWith(",embed", &withMutex{Counts: map[string]int{}}), `{"Name":"","Counts":"!HIDDEN"}`},
		"String": {
			structWith(",embed", withString{"n", "t", inLive(1)}, "token", "shown"),
			`{"Name":"n","Token":"!HIDDEN","More":{"V":1},"token":"shown"}`,
		},
	})
}
