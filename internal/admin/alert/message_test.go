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
)

func TestAlertHasErrorText(t *testing.T) {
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

func TestShortAlertKeepsFieldOrder(t *testing.T) {
	l := newFakeCollector(t)
	l.fields = `,"trial":17,"error":"full"`
	a := l.start()
	l.logError("failed")
	a.Close()
	l.wantAlerts("shop: ERROR orders[w1] failed trial=17 error=full")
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
		want := fmt.Sprintf(`shop: ERROR orders[w1] disk full [group %[1]s]
shop: ERROR orders[w0] no route to host [group %[2]s]
on %[3]s: logbraid errors %[1]s --dir %[4]s
https://a.test/logs/#group=%[1]s
https://a.test/logs/#group=%[2]s`, ids[0][1], ids[1][1], machine.HostName(), shell.Quote(l.dir))
		if got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	})
}
