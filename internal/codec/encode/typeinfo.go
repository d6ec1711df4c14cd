package encode

import (
	"encoding"
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"
	"sync"
)

// A typeInfo holds what the encoder decides once for each type.
type typeInfo struct {
	byValue, byPointer methodSet

	// Of a struct:
	fields         []structField
	liveCandidates []*structField // the fields that can hold a function or channel
	hasMutex       bool
	rawJSONIndex   []int // see embeddedRawJSON
}

// A methodSet lists the ways in which a type represents itself.
type methodSet struct {
	logs     bool // LogValue or Error; also a type for which the encoder has a form of its own
	marshals bool // a method that encoding/json calls
	prints   bool // String or Format

	marshalsTo, appendsText bool // MarshalJSONTo and AppendText, if encoding/json calls them
}

func (m methodSet) encodesItself() bool { return m.logs || m.marshals }

var infoCache, textInfoCache sync.Map // reflect.Type -> *typeInfo

func (w *valueWriter) infoOf(t reflect.Type) *typeInfo {
	cache := &infoCache
	if w.asText {
		cache = &textInfoCache
	}
	if info, ok := cache.Load(t); ok {
		return info.(*typeInfo)
	}
	info := &typeInfo{byValue: newMethodSet(t), byPointer: newMethodSet(reflect.PointerTo(t))}
	if t.Kind() == reflect.Struct {
		info.fields = w.fieldsOf(t)
		info.hasMutex = w.hasMutex(t)
		info.rawJSONIndex = embeddedRawJSON(t)
	}
	for i, f := range info.fields {
		if w.canBeLive(f.typ, liveLevels-1, false) {
			info.liveCandidates = append(info.liveCandidates, &info.fields[i])
		}
	}
	cache.Store(t, info)
	return info
}

// methodsOf returns the methods that can be called on v.
func (w *valueWriter) methodsOf(v reflect.Value) methodSet {
	if v.CanAddr() {
		return w.infoOf(v.Type()).byPointer
	}
	return w.infoOf(v.Type()).byValue
}

func newMethodSet(t reflect.Type) methodSet {
	switch indirectType(t) {
	case timeType, numberType, reflect.TypeFor[slog.Value](), reflect.TypeFor[slog.Attr]():
		return methodSet{logs: true}
	}
	m := methodSet{
		logs:        implements[slog.LogValuer](t) || implements[error](t),
		prints:      implements[fmt.Stringer](t) || implements[fmt.Formatter](t),
		marshalsTo:  callsMarshalJSONTo(t),
		appendsText: callsAppendText(t),
	}
	m.marshals = implements[json.Marshaler](t) || implements[encoding.TextMarshaler](t)
	m.marshals = m.marshals || m.marshalsTo || m.appendsText
	return m
}

// hasMutex reports whether a field of the struct t is a lock. A field that embeds a lock beside its data guards only itself.
func (w *valueWriter) hasMutex(t reflect.Type) bool {
	for _, f := range reflect.VisibleFields(t) {
		target := indirectType(f.Type)
		locks := implements[sync.Locker](target) || implements[sync.Locker](reflect.PointerTo(target))
		if locks && (target.Kind() != reflect.Struct || len(w.fieldsOf(target)) == 0) {
			return true
		}
	}
	return false
}

func implements[I any](t reflect.Type) bool { return t.Implements(reflect.TypeFor[I]()) }

// indirectType returns the type that t points to, or t if it is not a pointer.
func indirectType(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}
