package collector

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestConsoleFoldsRepeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out testutil.Buffer
		c := &console{asyncHandler: &asyncHandler{maxQueuedBytes: consoleQueueLimit}, out: &out, json: true}
		c.enableFolding()
		c.start()
		log := func(n int, level, rest string) {
			g := &commitGroup{handlerBatches: make([]handlerBatch, 1)}
			for i := range n {
				line := fmt.Sprintf(`{"time":"2026-11-21T10:00:00.123456789Z","level":%q,"logger":"","msg":%s,"seq":%d}`+"\n",
					level, strings.ReplaceAll(rest, "N", fmt.Sprint(i)), i)
				testutil.Must(t, c.asyncHandler.add(g, []byte(line), 1, nil))
			}
			c.onCommit(g)
			synctest.Wait()
		}
		shows := func(want map[string]int) {
			t.Helper()
			synctest.Wait()
			for text, n := range want {
				if got := strings.Count(out.String(), text); got != n {
					t.Errorf("%s is there %d times, want %d", text, got, n)
				}
			}
		}
		log(1000, "error", `"row N failed","try":N,"error":"refused"`)
		log(1, "error", `"row 1 failed","error":"disk full"`)
		log(30, "info", `"loaded","rows":N`)
		log(30, "info", `"tick"`)
		shows(map[string]int{"refused": maxShownRepeats, "disk full": 1, "loaded": 30, "tick": maxShownRepeats, "count": 0})

		time.Sleep(foldWindow) // the counts are printed without another record
		shows(map[string]int{`"count":990,`: 1, "row 999 failed": 1, `"count":20,`: 1})
		log(500, "error", `"row N failed","error":"refused"`)
		time.Sleep(foldWindow)
		shows(map[string]int{`"count":500,`: 1, "refused": maxShownRepeats + 2})

		time.Sleep(time.Minute)
		log(maxShownRepeats+7, "error", `"row N failed","error":"refused"`)
		testutil.Must(t, c.close(t.Context()))
		shows(map[string]int{`"count":7,`: 1, "refused": 2*maxShownRepeats + 3})
		time.Sleep(foldWindow)
	})
}
