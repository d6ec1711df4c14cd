package jsonline

// Lookup returns the raw value of a key, or nil if there is none. If no key has the whole name, dots select nested fields:
// request.status is the field status of the object request.
func Lookup(object []byte, name string) (value []byte) {
	for s := (Scanner{B: object}); ; {
		k, v, ok := s.Next()
		if !ok {
			return value
		}
		k = Unescape(k)
		if string(k) == name {
			return v
		}
		if value == nil && leadsInto(name, k, v) {
			value = Lookup(v, name[len(k)+1:])
		}
	}
}

// leadsInto reports whether value is an object, and name begins with its key and a dot.
func leadsInto(name string, key, value []byte) bool {
	if value[0] != '{' {
		return false
	}
	return len(name) > len(key) && name[len(key)] == '.' && name[:len(key)] == string(key)
}

// Walk calls visit for every field of an object and of its nested objects, with the name that [Lookup] takes. The name is
// built in prefix, and is valid only during the call.
func Walk(object, prefix []byte, visit func(name, value []byte)) {
	for k, v := range Fields(object) {
		name := append(prefix, Unescape(k)...)
		visit(name, v)
		if v[0] == '{' {
			Walk(v, append(name, '.'), visit)
		}
	}
}
