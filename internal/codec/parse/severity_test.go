package parse

import "testing"

func TestDetectSeverityFindsStackWithGoroutineLabels(t *testing.T) {
	for _, head := range []string{"goroutine 7 [running]:", "goroutine 7 [running] {job: a}:"} {
		stack := head + "\nmain.main()\n\t/src/main.go:3 +0x1d"
		if s := DetectSeverity("panic: recovered\n\n"+stack, true); !s.HasGoroutineTrace || s.Message != "panic: recovered" || s.Stack != stack {
			t.Errorf("%s: %+v", head, s)
		}
	}
}
