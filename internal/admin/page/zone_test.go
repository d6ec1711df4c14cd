package page

import (
	"io"
	"strings"
	"testing"
)

func TestTimeZone(t *testing.T) {
	address := serveHistory(t)
	for path, want := range map[string]string{
		"search?until=2020-11-22":                     `"total":700,`,
		"search?until=2020-11-22&tz=Asia/Tokyo":       `"total":180,`,
		"search?where=time<2020-11-22&tz=Asia/Tokyo":  `"total":180,`,
		"query?every=1d&tz=Asia/Calcutta":             `2020-11-22T00:00:00+05:30`,
		"download?format=csv&worker=w0&tz=Asia/Tokyo": "2020-11-21T21:00:00.000000000+09:00,",
		"download?worker=w0&tz=Asia/Tokyo":            "2020-11-21T12:00:00.000000000Z",
		"search?tz=Tokyo":                             `tz="Tokyo": must be`,
	} {
		body := get(t, address+path, nil).Body
		text, err := io.ReadAll(body)
		body.Close()
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %v, %.300s; want %s", path, err, text, want)
		}
	}
}
