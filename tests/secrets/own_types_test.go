//go:build unix

package secrets

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const harmlessHandler = "json://logs/app.jsonl?keep=7"

func startMaster(t *testing.T, dir string) *embedded.Master {
	m := testutil.Value(embedded.Start(t.Context(), embedded.Config{Dir: dir, NoRelay: true, ConsoleErr: io.Discard}))
	t.Cleanup(func() { testutil.Must(t, m.Close(context.Background())) })
	return m
}

// withSecrets fills each setting of config that can hold a secret. It takes them from the table, so that it covers new ones.
func withSecrets(t *testing.T, config any) any {
	byKind := map[string]string{
		"secret": secret,
		"url":    "nats://" + secret + "@127.0.0.1",
		"urls":   harmlessHandler + " otlp://127.0.0.1?header=key:" + secret + " otlp://app:" + secret + "@127.0.0.1",
	}
	var environ []string
	for _, s := range settings.Settings(config) {
		environ = append(environ, s.Variable+"="+byKind[s.Kind])
	}
	testutil.Must(t, settings.Load(settings.Source{Environ: environ}, config).JoinProblems())
	if !strings.Contains(stockOutput(config), secret) {
		t.Fatalf("%T got no secret", config)
	}
	return config
}

func TestOwnTypesKeepTheirSecrets(t *testing.T) {
	type programConfig struct {
		publisher.Config
		Table string
	}
	const page = "http://127.0.0.1/?token=" + secret
	t.Setenv("DB_PASSWORD", secret)
	samples := map[string]sample{
		"natsserver":    {withSecrets(t, &natsserver.Config{User: "etl"}), secret, `"User":"etl"`},
		"publisher":     {withSecrets(t, &publisher.Config{App: "etl"}), secret, `"App":"etl"`},
		"collector":     {withSecrets(t, new(collector.Config)), secret, harmlessHandler},
		"embedded":      {withSecrets(t, new(embedded.Config)), secret, harmlessHandler},
		"consumer":      {withSecrets(t, &consumer.Config{Dir: page, Dirs: []string{"archive", page}}), secret, "archive"},
		"in a program":  {withSecrets(t, &programConfig{Table: "orders"}), secret, `"Table":"orders"`},
		"harmless URL":  {natsserver.Config{URL: "nats://127.0.0.1", Token: secret}, secret, "nats://127.0.0.1"},
		"unset secrets": {natsserver.Config{}, "!HIDDEN", `"Token":""`},
		"Cmd":           {startMaster(t, t.TempDir()).Command(t.Context(), "load", "true", "--fast"), secret, "--fast"},
	}
	for _, reveal := range []string{"false", "true"} {
		t.Setenv(revealVariable, reveal)
		for name, s := range samples {
			t.Run(name+"/reveal="+reveal, s.checkHidden)
		}
	}
}
