package embedded

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A program's tests start a master once, and run the code under test in bubbles.
func TestLoggingInASynctestBubble(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	pub := testutil.Value(m.Publisher("w1"))
	logAndFlush := func(t *testing.T) {
		pub.Logger("").Error("no quote")
		testutil.Must(t, pub.Flush(t.Context()))
	}
	for range 2 {
		synctest.Test(t, func(t *testing.T) {
			logAndFlush(t)
			time.Sleep(time.Minute)
			logAndFlush(t)
		})
		logAndFlush(t)
	}
	testutil.Must(t, m.Close(testutil.Context(t)))
	logged := 0
	for _, e := range readLog(t, dir) {
		if e.Msg == "no quote" {
			logged++
		}
	}
	if logged != 6 {
		t.Errorf("got %d records, want 6", logged)
	}
}
