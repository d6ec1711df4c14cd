package spawners

import (
	"context"
	"errors"
	"net/rpc"
	"os"
	"os/exec"
	"testing"

	"github.com/hashicorp/go-plugin"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	handshake = plugin.HandshakeConfig{MagicCookieKey: "PLUGIN", MagicCookieValue: "loader"}
	plugins   = plugin.PluginSet{"loader": loader{}}
)

type loader struct{}

func (l loader) Server(*plugin.MuxBroker) (any, error) { return l, nil }

func (loader) Client(_ *plugin.MuxBroker, c *rpc.Client) (any, error) { return c, nil }

func (loader) Load(crash bool, _ *bool) error {
	for range 100 {
		publisher.Info("row")
	}
	if crash {
		panic("boom")
	}
	return nil
}

func pluginMain() {
	publisher.Main(func(context.Context, *publisher.Publisher) error {
		plugin.Serve(&plugin.ServeConfig{HandshakeConfig: handshake, Plugins: plugins})
		return nil
	})
}

func hostMain() {
	embedded.Main(func(_ context.Context, m *embedded.Master) error {
		return errors.Join(callPlugin(m, "healthy", false), callPlugin(m, "crashing", true))
	})
}

func callPlugin(m *embedded.Master, name string, crash bool) error {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), m.WorkerEnv(name)...)
	cmd.Env = append(cmd.Env, programVariable+"=plugin")
	client := plugin.NewClient(&plugin.ClientConfig{HandshakeConfig: handshake, Plugins: plugins, Cmd: cmd, SkipHostEnv: true})
	stub := testutil.Value(testutil.Value(client.Client()).Dispense("loader")).(*rpc.Client)
	err := stub.Call("Plugin.Load", crash, new(bool))
	client.Kill()
	m.Exited(name, cmd.ProcessState)
	if crash {
		return nil
	}
	return err
}

// The host has the variables that would override its plugins' without SkipHostEnv.
func TestPluginsLogUnderTheirNames(t *testing.T) {
	p := start(t, "host", t.TempDir(), "LOGBRAID_WORKER=host", "LOGBRAID_BUFFER_DIR="+t.TempDir())
	p.wait(0)
	p.expectRecords(100, "healthy", `"msg":"row"`)
	p.expectRecords(100, "crashing", `"msg":"row"`)
	p.expectRecords(1, "crashing", "boom")
	p.expectJobs("ok")
	p.logbraid("verify")
}
