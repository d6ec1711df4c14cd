package handlerurl

import "testing"

func TestPathMustNotBeADatedGeneration(t *testing.T) {
	for path, valid := range map[string]bool{
		"app.log.2026-12-31_0000012": false,
		"app.log.2026-12-31_235959":  true,
		"app.2026-12-31_0000012.log": true,
	} {
		if _, err := Parse("file://logs/" + path); (err == nil) != valid {
			t.Errorf("%s: got the error %v, want valid = %v", path, err, valid)
		}
	}
}
