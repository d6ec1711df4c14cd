package origin

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/internal/base/machine"
)

func TestStampFormat(t *testing.T) {
	s := machine.ThisSite()
	want := fmt.Sprintf("1,%s,%s,%s,%s,/a,b", s.Boot, s.Host, s.Mounts, s.Network)
	if got := Stamp("/a,b"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
