package logtest_test

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/pkg/logtest"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func wantMessages(t *testing.T, logs *logtest.Logs, want ...string) {
	t.Helper()
	var got []string
	for _, r := range logs.Records() {
		got = append(got, r.Msg)
	}
	if !slices.Equal(got, want) {
		t.Errorf("logged %q, want %q", got, want)
	}
}

func TestSetDefaultsCapturesTheProcessPublisher(t *testing.T) {
	var ended *publisher.Publisher
	t.Run("outer", func(t *testing.T) {
		outer := logtest.New(t)
		outer.SetDefaults()
		ended = outer.Publisher()
		publisher.Info("before")
		t.Run("inner", func(t *testing.T) {
			logs := logtest.New(t)
			logs.SetDefaults()
			pub, err := publisher.FromEnv()
			testutil.Must(t, err)
			pub.Logger("").Info("from the environment")
			testutil.Must(t, pub.Close(t.Context()))
			publisher.Debug("after a Close")
			wantMessages(t, logs, "from the environment", "after a Close")
		})
		publisher.Info("after")
		wantMessages(t, outer, "before", "after")
	})
	if publisher.Default() == ended {
		t.Error("the publisher of a test that has ended is still the default")
	}
}

// A package may call FromEnv during its initialisation, before SetDefaults.
func TestSetDefaultsCapturesAnEarlierFromEnv(t *testing.T) {
	pub, err := publisher.FromEnv()
	testutil.Must(t, err)
	defer pub.Close(t.Context())
	for range 2 {
		t.Run("", func(t *testing.T) {
			logs := logtest.New(t)
			logs.SetDefaults()
			pub.Logger("").Info("kept logger")
			wantMessages(t, logs, "kept logger")
		})
	}
}
