package jsonline

// Lookup returns the value of a key, nil if there is none. Where no key has the whole name, dots lead into objects:
// request.status is the status in request.
func Lookup(object []byte, name string) (value []byte) {
	for s := (Scanner{B: object}); ; {
		k, v, ok := s.Next()
		if !ok {
			return value
		}
		if k = Unescape(k); string(k) == name {
			return v
		}
		if value == nil && leadsInto(name, k, v) {
			value = Lookup(v, name[len(k)+1:])
		}
	}
}

func leadsInto(name string, key, value []byte) bool {
	return value[0] == '{' && len(name) > len(key) && name[len(key)] == '.' && name[:len(key)] == string(key)
}

// Walk calls visit for every field of an object and of the objects within it, with the name that [Lookup] takes. The name
// is built in prefix, and is valid during the call only.
func Walk(object, prefix []byte, visit func(name, value []byte)) {
	for k, v := range Fields(object) {
		name := append(prefix, Unescape(k)...)
		visit(name, v)
		if v[0] == '{' {
			Walk(v, append(name, '.'), visit)
		}
	}
}
