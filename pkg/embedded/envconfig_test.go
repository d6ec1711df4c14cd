package embedded

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/kelseyhightower/envconfig"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// serviceSettings is a program's own struct around every public Config.
type serviceSettings struct {
	Master    Config
	Worker    publisher.Config
	Collector collector.Config
	Reader    consumer.Config
}

func loadServiceSettings() (s serviceSettings) {
	envconfig.MustProcess("service", &s)
	return s
}

func init() {
	otherRoles["envconfig master"] = func() {
		MainWith(func(cfg *Config) { envconfig.MustProcess("service", cfg) }, runEnvconfigWorker)
	}
	otherRoles["envconfig worker"] = func() {
		pub := testutil.Value(publisher.New(loadServiceSettings().Worker))
		pub.Logger("work").Info("configured")
		if err := pub.Close(context.Background()); err != nil {
			panic(err)
		}
	}
}

func runEnvconfigWorker(ctx context.Context, m *Master) error {
	cmd := m.Command(ctx, "load", testutil.Value(os.Executable()))
	cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=envconfig worker")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// envconfig allocates every nil pointer to a struct, and fills lists and maps of any type with zero values.
func TestEnvconfigInventsNoValue(t *testing.T) {
	for _, name := range []string{"MASTER_EXTRA", "MASTER_FORMATS", "COLLECTOR_EXTRA", "COLLECTOR_FORMATS"} {
		t.Setenv("SERVICE_"+name, "a:b")
	}
	got := loadServiceSettings()
	var want serviceSettings
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestEnvconfigLoadsFieldsWithAndWithoutTag(t *testing.T) {
	t.Setenv("LOGBRAID_BUFFER", "65536")
	t.Setenv("SERVICE_MASTER_PORT", "4333")
	t.Setenv("SERVICE_WORKER_CONSOLEJSON", "true")
	t.Setenv("SERVICE_COLLECTOR_NATS_NAME", "shop")
	t.Setenv("SERVICE_READER_DURABLE", "indexer")
	s := loadServiceSettings()
	got := []any{s.Worker.Buffer, s.Master.Port, s.Worker.ConsoleJSON, s.Collector.NATS.Name, s.Reader.Durable}
	if want := []any{65536, 4333, true, "shop", "indexer"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEnvconfigWorksUnderAMaster(t *testing.T) {
	ctx := testutil.Context(t)
	dir := t.TempDir()
	t.Setenv("LOGBRAID_DIR", dir)
	t.Setenv("LOGBRAID_CLOSE_TIMEOUT", "1m")
	m := start(t, loadServiceSettings().Master)
	t.Setenv("LOGBRAID_NATS_TLS_FIRST", "true") // meant for another server
	testutil.Must(t, runEnvconfigWorker(ctx, m))

	for name, value := range environment(m.ReaderEnv()) {
		t.Setenv(name, value)
	}
	reader, err := consumer.Start(ctx, loadServiceSettings().Reader)
	testutil.Must(t, err)
	testutil.Must(t, reader.Close())
	testutil.Must(t, m.Close(ctx))
	checkEnvconfigRecord(t, dir)
}

func TestEnvconfigWorksUnderAMasterWithAnotherServer(t *testing.T) {
	ctx := testutil.Context(t)
	url := natsserver.Start(t, nil).ClientURL()
	t.Setenv("LOGBRAID_NATS_URL", url)
	cfg := loadServiceSettings().Collector
	cfg.Dir = t.TempDir()
	c, err := collector.Start(ctx, cfg)
	testutil.Must(t, err)
	master := startRole(t, "envconfig master",
		"LOGBRAID_NATS_URL="+url, "LOGBRAID_BUFFER_DIR="+t.TempDir(), "LOGBRAID_CLOSE_TIMEOUT=1m")
	if state := master.Wait(); !state.Success() {
		t.Errorf("the master ended with %v, want success", state)
	}
	testutil.Must(t, c.Close(ctx))
	checkEnvconfigRecord(t, cfg.Dir)
}

func checkEnvconfigRecord(t *testing.T, dir string) {
	t.Helper()
	all := readLog(t, dir)
	if n := count(all, func(e entry) bool { return e.Msg == "configured" && e.Worker == "load" }); n != 1 {
		t.Errorf("got the worker's record %d times, want once: %+v", n, all)
	}
}

// A wrapper exports an empty LOGBRAID_HANDLERS. Loading it must not cause the warning about unused handlers.
func TestEnvconfigOfEmptyHandlersIsNoChange(t *testing.T) {
	for value, want := range map[string]int{"": 0, "console://stderr": 1} {
		t.Setenv("LOGBRAID_HANDLERS", value)
		change := configChange{after: loadServiceSettings().Master}
		if got := change.changed("Handlers"); len(got) != want {
			t.Errorf("%q: got the changes %q, want %d", value, got, want)
		}
	}
}
