//go:build unix

// Package secrets checks that what slog and logrus hide stays hidden, for each way into the log. The matrix of rules is in
// tests/lib/canary.
package secrets

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/canary"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestMain(m *testing.M) {
	canary.RunIfAsked(canary.Rules())
	runWorkerIfAsked()
	panicIfAsked()
	hermetic.Run(m.Run)
}

func check(t *testing.T, host canary.Host, rule string, fields canary.Fields) {
	setup := canary.Setup{Host: host, Rule: rule, Fields: fields}
	t.Run(setup.String(), func(t *testing.T) {
		t.Parallel()
		canary.CheckAgainstSlog(t, setup, canary.Rules())
	})
}

func TestMasterHidesWhatSlogHides(t *testing.T) {
	long.Costly(t)
	for rule := range canary.Rules() {
		check(t, canary.Master, rule, canary.BothFields)
	}
}

func TestWorkerHidesWhatSlogHides(t *testing.T) {
	long.Full(t)
	for rule := range canary.Rules() {
		check(t, canary.Worker, rule, canary.BothFields)
	}
}

// As the guide advises, a rule by key needs only ReplaceAttr, and a rule by type only ReplaceOriginal.
func TestOneFieldHidesWhatSlogHides(t *testing.T) {
	for _, host := range []canary.Host{canary.Master, canary.Worker} {
		check(t, host, "key", canary.AttrOnly)
		check(t, host, "type", canary.OriginalOnly)
	}
}
