package recordtext

import (
	"fmt"
	"testing"
)

func TestAppendShownMessage(t *testing.T) {
	for _, tt := range []struct{ msg, fields, want string }{
		{"ERROR:web:no cash", "", "no cash"},
		{"[E 270104 10:00:00 web:1875] no cash", "", "no cash"},
		{"ERROR:web:1875 orders", "", "1875 orders"},
		{"shop | ERROR:web:no cash", `,"prefix":"shop"`, "no cash"},
		{"level=error msg=failed id=7", `,"id":7`, "failed"},
		{"ERROR\tweb\tfailed\t{\"id\":7}", `,"id":7`, "failed"},
		{"no cash", "", ""},
		{"GET /orders", "", ""},
	} {
		line := fmt.Appendf(nil, `{"time":"2027-01-04T10:00:00.000000000Z","level":"error","logger":"web","msg":%q%s,`+
			`"app":"a","worker":"w","run":"R","seq":1}`, tt.msg, tt.fields)
		got, shortened := AppendShownMessage(nil, line)
		if string(got) != tt.want || shortened != (tt.want != "") || shortened && Split(line).Msg != tt.want {
			t.Errorf("%q: got %q, %v and the text %q, want %q", tt.msg, got, shortened, Split(line).Msg, tt.want)
		}
	}
}
