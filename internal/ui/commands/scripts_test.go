//go:build unix

package commands

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTablesKeepMixedScriptsReadable(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	words := []string{"注文", "файл", "فایل", "λάθος", "오류", "फ़ाइल", "קובץ", "ไฟล์", "größe"}
	separators := []string{"\u3000", "\u00a0", "\u200c", "\u202e", "\u2066", "\x1b", "\u009b", "\a"}
	unprintable := strings.Join(separators[2:], "")
	random := rand.New(rand.NewPCG(1, 2))
	dir := t.TempDir()
	for _, separator := range separators {
		random.Shuffle(len(words), func(i, j int) { words[i], words[j] = words[j], words[i] })
		msg := words[0] + separator + words[1]
		line, err := json.Marshal(map[string]string{"time": "2026-03-10T10:00:00Z", "level": "error", "msg": msg})
		testutil.Must(t, err)
		testutil.WriteFile(t, dir+"/shop.log", string(line)+"\n")
		for _, command := range []string{"query --by msg", "errors", "fields"} {
			code, stdout, stderr := runProgram(t, dir, nil, strings.Fields(command+" shop.log")...)
			readable := strings.Contains(stdout, words[0]) && strings.Contains(stdout, words[1])
			if code != 0 || !readable || strings.ContainsAny(stdout, unprintable) {
				t.Errorf("%s on %q: got exit code %d, %q and %q; want 0, both words and nothing unprintable",
					command, msg, code, stdout, stderr)
			}
		}
	}
}
