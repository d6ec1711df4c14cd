package version

import "testing"

func TestGet(t *testing.T) {
	if v := Get(); v.Version == "" || v.Go == "" {
		t.Errorf("of this binary: %+v", v)
	}
}
