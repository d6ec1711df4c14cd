package consumer

import (
	"strings"
	"testing"
)

func TestConfigFromEnv(t *testing.T) {
	cfg, err := ConfigFromEnv([]string{"NATS_URL=nats://h:1", "LOGBRAID_PREFIX=braid", "LOGBRAID_DELIVERY=stream", "LOGBRAID_STREAM=S", "LOGBRAID_APP=etl"})
	if err != nil || cfg.NATS.URL != "nats://h:1" || cfg.Prefix != "braid" || cfg.Delivery != "stream" || cfg.Stream != "S" {
		t.Errorf("got %+v, %v; want URL nats://h:1, prefix braid, stream delivery and stream S", cfg, err)
	}
	cfg, err = ConfigFromEnv([]string{"LOGBRAID_STREAM=S"})
	if cfg = cfg.withDefaults(); err != nil || cfg.NATS.URL != "nats://127.0.0.1:4222" || cfg.Prefix != "logs" || cfg.Delivery != "direct" {
		t.Errorf("got %+v, %v; want URL nats://127.0.0.1:4222, prefix logs and direct delivery", cfg, err)
	}
	_, err = ConfigFromEnv([]string{"LOGBRAID_NATS_URL=http://h", "LOGBRAID_DELIVERY=pigeon", "LOGBRAID_PREFIX=a..b", "LOGBRAID_STREEM=x"})
	for _, want := range []string{"LOGBRAID_NATS_URL=", "LOGBRAID_DELIVERY=", "LOGBRAID_PREFIX=", "LOGBRAID_STREAM?"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %s in the error, got %v", want, err)
		}
	}
}
