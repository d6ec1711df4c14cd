package frontends

import (
	"runtime"
	"testing"

	"github.com/m-mizutani/masq"

	"github.com/logbraid/logbraid/tests/lib/canary"
)

var masqRules = map[string]canary.Rule{
	"type":  masq.New(masq.WithType[canary.Token]()),
	"tag":   masq.New(masq.WithTag("secret")),
	"field": masq.New(masq.WithFieldName("APIKey"), masq.WithFieldName("Password")),
	"regex": masq.New(masq.WithRegex(canary.SecretPattern)),
}

func TestMasqHidesWhatItHidesInSlog(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the program needs signals and Unix commands")
	}
	for rule := range masqRules {
		fields := canary.OriginalOnly
		if rule == "regex" { // only ReplaceAttr gets messages
			fields = canary.BothFields
		}
		for _, host := range []canary.Host{canary.Master, canary.Worker} {
			setup := canary.Setup{Host: host, Rule: rule, Fields: fields}
			t.Run(setup.String(), func(t *testing.T) { canary.CheckAgainstSlog(t, setup, masqRules) })
		}
	}
}
