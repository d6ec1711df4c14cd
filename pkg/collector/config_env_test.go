package collector

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/natsserver"
)

// The format is one that the caller adds afterwards, and a worker's setting is no error.
func TestConfigFromEnvReadsSizesAndLists(t *testing.T) {
	got, err := ConfigFromEnv([]string{
		"LOGBRAID_HANDLERS=json://logs/a.jsonl?logger=a,b file://logs/a.log?format=mine", "LOGBRAID_APPS=etl,shop",
		"LOGBRAID_STREAM_MAX_BYTES=32MiB", "LOGBRAID_STREAM_FORGET=2d", "LOGBRAID_FAILOVER=", "LOGBRAID_LEVELS=warn",
		"NATS_URL=nats://127.0.0.1:4333", "NO_COLOR=1", "VERSION=7",
	})
	want := Config{
		Handlers: []string{"json://logs/a.jsonl?logger=a,b", "file://logs/a.log?format=mine"},
		Apps:     []string{"etl", "shop"},
		Stream:   StreamConfig{MaxBytes: 32 << 20, Forget: 48 * time.Hour},
		NATS:     natsserver.Config{URL: "nats://127.0.0.1:4333"},
		NoColor:  true,
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, error %v\nwant %+v", got, err, want)
	}
}

func TestConfigFromEnvListsEveryUnreadableVariable(t *testing.T) {
	_, err := ConfigFromEnv([]string{"LOGBRAID_STREAM_MAX_BYTES=big", "LOGBRAID_FAILOVER=maybe", "LOGBRAID_HANDLER=x"})
	for _, want := range []string{`LOGBRAID_STREAM_MAX_BYTES="big"`, `LOGBRAID_FAILOVER="maybe"`, "LOGBRAID_HANDLERS?"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want one with %s", err, want)
		}
	}
}
