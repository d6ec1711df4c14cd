package encode

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// TestRandomStructsMatchEncodingJSON compares bytes with encoding/json, on structs whose Go names and JSON names collide
// often. The exceptions are in the doc of pkg/publisher, "How values are encoded". reflect cannot make methods or
// embed unexported types, so other tests have those.
func TestRandomStructsMatchEncodingJSON(t *testing.T) {
	var exact, excepted int
	for seed := range long.Or[uint64](3000, 100_000) {
		g := structGenerator{Rand: rand.New(rand.NewPCG(seed, 0))}
		v := reflect.New(g.structType(3)).Elem()
		g.fill(v)
		want := plainJSON(t, withoutExceptions(v).Interface())
		if got := string(AppendValue(nil, v.Interface())); got != want {
			t.Fatalf("seed %d: %v\n got %s\nwant %s", seed, v.Type(), got, want)
		}
		if want == plainJSON(t, v.Interface()) {
			exact++
		} else {
			excepted++
		}
	}
	if excepted == 0 || exact < excepted {
		t.Errorf("%d structs are as in encoding/json and %d have an exception; want both kinds, mostly the first", exact, excepted)
	}
}

type structGenerator struct {
	*rand.Rand
	types  []reflect.Type // the structs so far, some of which are used again
	serial int            // makes values distinct, so that the output shows which field won a name
}

func oneOf[T any](g *structGenerator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *structGenerator) structType(depth int) reflect.Type {
	if len(g.types) > 0 && g.IntN(4) == 0 {
		return oneOf(g, g.types...)
	}
	var fields []reflect.StructField
	for _, letter := range g.Perm(8)[:1+g.IntN(4)] {
		f := reflect.StructField{Name: string(rune('A' + letter))}
		f.Type = reflect.TypeOf(oneOf[any](g, 0, "", false, 0.5, []int{}))
		if depth > 0 && g.IntN(2) == 0 {
			f.Type = g.structType(depth - 1)
			f.Anonymous = g.IntN(5) > 0
		}
		if g.IntN(4) == 0 {
			f.Type = reflect.PointerTo(f.Type)
		}
		if !f.Anonymous || g.IntN(4) == 0 {
			name := oneOf(g, "", "", "", "A", "B", "a", "b", "-")
			options := oneOf(g, "", "", "", ",", ",omitempty", ",omitzero", ",string", ",string,omitempty")
			f.Tag = reflect.StructTag(fmt.Sprintf("json:%q", name+options))
		}
		fields = append(fields, f)
	}
	t := reflect.StructOf(fields)
	g.types = append(g.types, t)
	return t
}

func (g *structGenerator) fill(v reflect.Value) {
	if v.Kind() != reflect.Struct && g.IntN(5) == 0 {
		return
	}
	g.serial++
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			g.fill(v.Field(i))
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		g.fill(v.Elem())
	case reflect.Slice:
		v.Set(reflect.ValueOf([]int{g.serial}[:g.IntN(2)]))
	case reflect.Int:
		v.SetInt(int64(g.serial))
	case reflect.Float64:
		v.SetFloat(float64(g.serial) / 4)
	case reflect.String:
		v.SetString(fmt.Sprint("s", g.serial))
	case reflect.Bool:
		v.SetBool(true)
	}
}

// withoutExceptions returns a copy of the struct v in which the fields that the manual excepts are empty and omitted. All
// names stay, so that encoding/json alone decides their conflicts.
func withoutExceptions(v reflect.Value) reflect.Value {
	var all placedFields
	all.add(v.Type(), 0, true)
	return all.copyStruct(v, 0, false)
}

// placedFields are the fields of a struct and of all structs that it embeds.
type placedFields []placedField

type placedField struct {
	reflect.StructField
	depth   int
	inlined bool // a struct whose fields go into the outermost object
}

func (all *placedFields) add(t reflect.Type, depth int, inlined bool) {
	for f := range t.Fields() {
		placed := placedField{f, depth, inlined && f.Anonymous && tagName(f) == ""}
		*all = append(*all, placed)
		if f.Anonymous {
			all.add(pointee(f.Type), depth+1, placed.inlined)
		}
	}
}

func (all placedFields) hasOuterNamesake(f reflect.StructField, depth int) bool {
	return slices.ContainsFunc(all, func(other placedField) bool { return other.Name == f.Name && other.depth < depth })
}

func (all placedFields) isEmbeddedTwice(f reflect.StructField, depth int) bool {
	n := 0
	for _, other := range all {
		if other.inlined && other.depth == depth && pointee(other.Type) == pointee(f.Type) {
			n++
		}
	}
	return n > 1
}

// copyStruct copies a struct that is embedded at depth. With omit, none of its fields is written.
func (all placedFields) copyStruct(v reflect.Value, depth int, omit bool) reflect.Value {
	var fields []reflect.StructField
	var values []reflect.Value
	for f, value := range v.Fields() {
		tag := f.Tag.Get("json")
		target := reflect.Indirect(value)
		switch {
		case tag == "-":
		case f.Anonymous && tagName(f) == "":
			if target.IsValid() {
				value = all.copyStruct(target, depth+1, omit || all.isEmbeddedTwice(f, depth))
			}
		case omit || all.hasOuterNamesake(f, depth):
			f.Tag = reflect.StructTag(fmt.Sprintf("json:%q", tag+",omitzero"))
			value = reflect.Zero(f.Type)
		case target.Kind() == reflect.Struct && !(value.IsZero() && strings.Contains(tag, "omitzero")):
			value = withoutExceptions(target).Addr() // a pointer, because the copy may have become zero
		}
		f.Type = value.Type()
		fields = append(fields, f)
		values = append(values, value)
	}
	out := reflect.New(reflect.StructOf(fields)).Elem()
	for i, value := range values {
		out.Field(i).Set(value)
	}
	return out
}

func tagName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}

func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}
