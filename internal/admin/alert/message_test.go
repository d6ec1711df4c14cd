package alert

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestAlertHasErrorText(t *testing.T) {
	long.Costly(t)
	const reason = "No space left on устройство"
	random := rand.New(rand.NewPCG(1, 2))
	words := []string{"orders ", "注文\u3000処理", "файл ", "نمی\u200cشود", "\x1b[2J", "\u202e", `"`}
	phrase := func() (s string) {
		for range random.IntN(1 << random.IntN(9)) {
			s += words[random.IntN(len(words))]
		}
		return s
	}
	field := func(key string, value any) string {
		encoded, _ := json.Marshal(value)
		return fmt.Sprintf(",%q:%s", key, encoded)
	}
	for round := range 60 {
		l := newFakeCollector(t)
		cause := phrase() + ": " + reason
		trace := "Traceback (most recent call last):\n  File \"job.py\", line 1, in save\nOSError: " + cause
		for i := range random.IntN(30) {
			l.fields += field(fmt.Sprint("param", i), phrase())
		}
		l.fields += []string{
			field("error", cause), field("err", cause), field("err", map[string]string{"message": cause}),
			field("stack", trace), field("exception", trace),
		}[round%5] + field("last", phrase())
		synctest.Test(t, func(t *testing.T) {
			a, msg := l.start(), "trial failed "+phrase()
			for range 1 + random.IntN(2) {
				l.logError("%s", msg)
			}
			if round%4 == 0 { // the next start sends it from the saved state
				l.failNext(2)
				a.Close()
				a = l.start()
			}
			a.Close()
		})
		got, _, _ := strings.Cut(strings.Join(l.sent, "\n"), " [group ")
		if !strings.Contains(got, reason) || !strings.Contains(got, "trial failed") {
			t.Errorf("round %d: got %q, want the message and %q", round, got, reason)
		}
		if len(got) > 500 || !utf8.ValidString(got) || strings.ContainsAny(got, "\n\x1b\u202e") {
			t.Errorf("round %d: got %q, want one printable line of at most 500 bytes", round, got)
		}
	}
}

func TestAlertBeginsWithItsCause(t *testing.T) {
	const wordy = "the nightly import of the orders from the warehouse in the north could not be completed"
	for _, c := range []struct{ msg, fields, want string }{
		{"failed", `,"trial":17,"pid":7,"logbraid_age_ms":1,"error":"full"`, "failed: full trial=17 | ERROR orders[w1]\n"},
		{wordy, `,"error":"disk full"`, wordy[:37] + "...: disk full msg=" + wordy + " |"},
		{"worker failed", `,"pid":7,"dead_run":"R","exit_status":1,"logbraid_host":"n1"`, "worker failed exit_status=1 | ERROR orders[w1] on n1\n"},
		{"OSError: no", stackField + `,"error":"OSError: no"`, "OSError: no | ERROR orders[w1] | OSError in save (job.py)\n"},
	} {
		l := newFakeCollector(t)
		l.fields = c.fields
		a := l.start()
		l.logError("%s", c.msg)
		a.Close()
		l.wantAlerts("shop: new error: " + c.want)
	}
}

func TestAlertLeadsToItsGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeCollector(t)
		l.pageURL = "https://a.test/logs"
		a := l.start()
		defer a.Close()
		l.logError("disk full")
		time.Sleep(time.Second)
		l.logError("no route to host")
		time.Sleep(time.Minute)
		got := l.takeAlerts()[0]
		ids := groupID.FindAllStringSubmatch(got, -1)
		want := fmt.Sprintf(`shop: new error: disk full | ERROR orders[w1] [group %[1]s]
shop: new error: no route to host | ERROR orders[w0] [group %[2]s]
on %[3]s: logbraid errors %[1]s --dir %[4]s
https://a.test/logs/#group=%[1]s
https://a.test/logs/#group=%[2]s`, ids[0][1], ids[1][1], machine.HostName(), shell.Quote(l.dir))
		if got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	})
}
