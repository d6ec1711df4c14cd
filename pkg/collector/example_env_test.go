package collector_test

import (
	"fmt"
	"log"

	"github.com/kelseyhightower/envconfig"

	"github.com/logbraid/logbraid/pkg/collector"
)

// A service keeps the collector's settings beside its own.
func ExampleConfigFromEnv() {
	var settings struct {
		Table string           `default:"orders"`
		Log   collector.Config `ignored:"true"`
	}
	err := envconfig.Process("shop", &settings)
	if err != nil {
		log.Fatal(err)
	}
	settings.Log, err = collector.ConfigFromEnv([]string{ // nil reads the process's environment
		"LOGBRAID_HANDLERS=json://logs/app.jsonl console://stderr",
		"LOGBRAID_STREAM_MAX_BYTES=32MiB",
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s %q %d\n", settings.Table, settings.Log.Handlers, settings.Log.Stream.MaxBytes)
	// Output: orders ["json://logs/app.jsonl" "console://stderr"] 33554432
}
