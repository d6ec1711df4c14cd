//go:build unix

package groups

import (
	"fmt"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func ginPanic(goRoot, appFrame string) string {
	return fmt.Sprintf(`2026/03/10 10:00:01 [Recovery] 2026/03/10 - 10:00:01 panic recovered:
runtime error: invalid memory address or nil pointer dereference
%[1]sruntime/panic.go:262 (0x46c7f8)
%[1]sbytes/buffer.go:179 (0x4c0a11)
%[2]s
/go/pkg/mod/github.com/gin-gonic/gin@v1.10.0/context.go:185 (0x73a2ca)
%[1]snet/http/server.go:3210 (0x6561ad)
%[1]sruntime/asm_amd64.s:1700 (0x474a20)

`, goRoot, appFrame)
}

func TestGinPanicsAreGroupedByApplicationFrame(t *testing.T) {
	frames := map[string]string{ // by location
		"cart.go":                  "/src/shop/cart.go:%d (0x8403a7)",
		"user.go":                  "/src/runtime/user.go:%d (0x8403a7)",
		"addItem (cart.go)":        "/src/shop/cart.go:%d (0x8403a7)\n\taddItem: c.log.Write(id)",
		"(*Cart).Remove (cart.go)": "/src/shop/cart.go:%d (0x8403a7)\n\t(*Cart).Remove: c.log.Write(id)",
	}
	roots := []string{"/usr/local/go/src/", "", "C:/Program Files/Go/src/", "/go/pkg/mod/golang.org/toolchain@v0.0.1-go1.25.0/src/"}
	groups := NewSet(record.Warn)
	var got, want []string
	for location, frame := range frames {
		want = append(want, location)
		for i, root := range roots {
			addOutput(t, groups, ginPanic(root, fmt.Sprintf(frame, 20+i)))
		}
	}
	for _, g := range groups.All() {
		got = append(got, g.Location)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got groups in %q, want %q", got, want)
	}
}

func TestAddressWithErrorCodeIsNoGinFrame(t *testing.T) {
	if frames := parseTrace("connect to db:5432 (0x274d)").frames; len(frames) != 0 {
		t.Errorf("got the frames %v, want none", frames)
	}
}
