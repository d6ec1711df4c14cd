package logtest_test

import (
	"log/slog"
	"slices"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/logtest"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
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
	if publisher.Default().Identity() == ended.Identity() {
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

func TestSetDefaultsAppliesItsLevelsToPackageVariables(t *testing.T) {
	early := testutil.Value(publisher.FromEnv())
	defer early.Close(t.Context())
	early.SetLevel("quiet", record.Warn)
	ofSlog := slog.New(early.SlogHandler())
	ofLogrus := logrus.New()
	early.InstallLogrus(ofLogrus)
	logDebug := func() {
		early.Logger("db").Debug("native")
		early.Logger("quiet").Debug("quiet")
		ofSlog.Debug("slog")
		ofLogrus.Debug("logrus")
	}

	t.Run("outer", func(t *testing.T) {
		outer := logtest.New(t)
		outer.SetDefaults()
		t.Run("inner", func(t *testing.T) {
			inner := logtest.New(t, func(c *publisher.Config) { c.Levels = "info" })
			inner.SetDefaults()
			logDebug()
			ofSlog.Info("inner")
			wantMessages(t, inner, "inner")
		})
		logDebug()
		wantMessages(t, outer, "native", "quiet", "slog", "logrus")
	})

	if ofSlog.Enabled(t.Context(), slog.LevelDebug) || ofLogrus.IsLevelEnabled(logrus.DebugLevel) {
		t.Error("debug records are still enabled after the test")
	}
	if got := early.Level("quiet"); got != record.Warn {
		t.Errorf("got the level %v after the test, want the logger's own", got)
	}
}

// A TestMain may start the publisher with settings, which takes over the package variables.
func TestSetDefaultsCapturesDebugRecordsAfterFromEnvWith(t *testing.T) {
	early := testutil.Value(publisher.FromEnv()).Logger("db")
	defer testutil.Value(publisher.FromEnvWith(func(*publisher.Config) {})).Close(t.Context())
	t.Run("", func(t *testing.T) {
		logs := logtest.New(t)
		logs.SetDefaults()
		early.Debug("query")
		wantMessages(t, logs, "query")
	})
	if early.Enabled(record.Debug) {
		t.Error("debug records are still enabled after the test")
	}
}
