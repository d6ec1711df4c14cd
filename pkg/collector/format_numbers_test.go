package collector

import (
	"strings"
	"testing"

	"github.com/sirupsen/logrus"
)

func TestFormattersGetExactNumbers(t *testing.T) {
	out, err := formatLogrus(&logrus.TextFormatter{}, []byte(`{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"","msg":"m",`+
		`"rows":12345678,"id":18446744073709551615,"big":123456789012345678901234,"took":0.25,"in":{"l":[1790000000000000007]}}`))
	for _, want := range []string{"rows=12345678", "id=18446744073709551615", "big=123456789012345678901234", "took=0.25", "[1790000000000000007]"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("no %s in %q, %v", want, out, err)
		}
	}
}
