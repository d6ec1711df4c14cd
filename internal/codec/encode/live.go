package encode

import (
	"reflect"
	"slices"
)

// liveLevels is how many levels of structs, lists and maps are searched for a function or channel. It also ends a cycle.
const liveLevels = 4

// hasLiveField reports whether the struct v holds a function or a channel, even a nil one, where encoding/json would meet it.
func (w *valueWriter) hasLiveField(v reflect.Value, info *typeInfo, levels int) bool {
	for _, f := range info.liveCandidates {
		field, err := v.FieldByIndexErr(f.index)
		omitted := err != nil || f.omitZero && field.IsZero()
		if !omitted && w.isLive(field, levels-1) {
			return true
		}
	}
	return false
}

// isLive reports whether v is or holds a function or a channel. It calls no method, and judges a list or map by the type of
// its elements, because another goroutine may be changing them.
func (w *valueWriter) isLive(v reflect.Value, levels int) bool {
	if v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	v = reflect.Indirect(v)
	var live bool
	switch v.Kind() {
	case reflect.Func, reflect.Chan:
		live = true
	case reflect.Slice, reflect.Array, reflect.Map:
		live = levels > 0 && w.isLive(zeroElement(v), levels-1) && v.Len() > 0
	case reflect.Struct:
		live = levels > 0 && w.hasLiveField(v, w.infoOf(v.Type()), levels)
	}
	return live && !w.methodsOf(v).encodesItself()
}

// zeroElement returns a zero value that has the type and methods of the elements of a list or map, or of their targets.
func zeroElement(v reflect.Value) reflect.Value {
	t := v.Type().Elem()
	addressable := v.Kind() == reflect.Slice || v.Kind() == reflect.Array && v.CanAddr()
	if addressable || t.Kind() == reflect.Pointer {
		return reflect.New(indirectType(t))
	}
	return reflect.Zero(t)
}

// canBeLive reports whether isLive can be true for a value of type t. For most types it cannot, so their values are not searched.
// With zero, only the zero value counts, as for the elements of a list.
func (w *valueWriter) canBeLive(t reflect.Type, levels int, zero bool) bool {
	if !zero {
		t = indirectType(t)
	}
	switch t.Kind() {
	case reflect.Func, reflect.Chan:
		return true
	case reflect.Interface:
		return !zero
	case reflect.Slice, reflect.Array, reflect.Map:
		return levels > 0 && w.canBeLive(indirectType(t.Elem()), levels-1, true)
	case reflect.Struct:
		return levels > 0 && slices.ContainsFunc(w.fieldsOf(t), func(f structField) bool {
			return w.canBeLive(f.typ, levels-1, zero)
		})
	}
	return false
}
