package sender

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestWhichFoundBuffersAreDelivered(t *testing.T) {
	const own, other = 0xaaaaaaaaaaaa, 0xbbbbbbbbbbbb
	token := join.Token{Addresses: []string{"n1:4222"}, Fingerprint: strings.Repeat("a", 64)}
	for _, tt := range []struct {
		dir                string
		key                uint64
		withToken, withURL bool
	}{
		{"buffers/w1", 0, false, false},
		{"buffers/w1", own, true, false},
		{"buffers/w1", other, false, false},
		{"logbraid/join-log-aaaaaaaaaaaa-n2-etl", 0, true, false},
		{"logbraid/join-log-aaaaaaaaaaaa-n2-etl", other, false, false},
		{"logbraid/join-log-bbbbbbbbbbbb-n2-etl", 0, false, false},
		{"logbraid/join-log-bbbbbbbbbbbb-n2-etl", own, true, false},
		{"logbraid/join-n1-4222-n2-etl", 0, false, false},
		{"logbraid/join-n1-4222-n2-etl", other, false, false},
		{"logbraid/logs-nats-n1-4222", 0, false, true},
		{"logbraid/logs-nats-n3-4222", 0, false, false},
		{"logs/.logbraid/buffer", 0, false, false},
		{"scratch/logbraid-buffer-1", 0, false, false},
	} {
		check := func(server natsserver.Config, token join.Token, want bool) {
			d := drainer{cfg: DrainConfig{Target: Target{NATS: server}, FoundDirs: []string{filepath.Clean(tt.dir)}}, token: token}
			if got := d.mayDeliver(filepath.Join(tt.dir, "w1.ring"), ring.Info{Owner: ring.Owner{LogKey: tt.key}}); got != want {
				t.Errorf("%s, key %x, URL %q: got %v, want %v", tt.dir, tt.key, server.URL, got, want)
			}
		}
		check(natsserver.Config{Join: token.Encode()}, token, tt.withToken)
		check(natsserver.Config{URL: "nats://n1:4222"}, join.Token{}, tt.withURL)
	}
}

func TestWorkerAdoptsOnlyBuffersForItsServer(t *testing.T) {
	urlFile := filepath.Join(t.TempDir(), "url")
	testutil.WriteFile(t, urlFile, "tls://worker:secret@n1\n")
	masterFile := filepath.Join(t.TempDir(), "url")
	testutil.WriteFile(t, masterFile, "nats://127.0.0.1:5001\n")
	testutil.WriteFile(t, masterFile+".lock", "")
	at := func(url string) natsserver.Config { return natsserver.Config{URL: url} }
	for name, tt := range map[string]struct {
		writer, finder natsserver.Config
		prefix         string
		want           bool
	}{
		"same server":         {at("nats://n1:4222"), at("N1"), "logs", true},
		"another host":        {at("n1"), at("n2"), "logs", false},
		"another port":        {at("n1:4222"), at("n1:4223"), "logs", false},
		"another prefix":      {at("n1"), at("n1"), "audit", false},
		"another user":        {at("nats://a:b@n1"), at("nats://c:d@n1"), "logs", true},
		"cluster has grown":   {at("n1,n2"), at("n3,n2"), "logs", true},
		"loopback":            {at("localhost"), natsserver.Config{}, "logs", true},
		"URL file":            {natsserver.Config{URLFile: urlFile}, at("n1"), "logs", true},
		"master on new port":  {natsserver.Config{URLFile: masterFile}, at("127.0.0.1:5002"), "logs", true},
		"worker of a master":  {at("n1"), natsserver.Config{URLFile: masterFile}, "logs", false},
		"address is too long": {at(strings.Repeat("n1,", 500) + "n2"), at("n2"), "logs", true},
	} {
		path := filepath.Join(t.TempDir(), "w1"+ring.Suffix)
		buffer := testutil.Value(ring.Create(path, 1<<16, ring.Owner{
			Identity: record.Identity{App: "etl", Worker: "w1", Run: "A"}, SubjectPrefix: "logs",
			Servers: strings.Join(natsconn.ExternalAddresses(tt.writer), ","),
		}))
		info, _, err := ring.Stat(path)
		testutil.Must(t, errors.Join(err, buffer.Close()))
		d := drainer{cfg: DrainConfig{Target: Target{NATS: tt.finder, Prefix: tt.prefix}, OnlyOwnServer: true}}
		if got := d.mayDeliver(path, info); got != tt.want || strings.Contains(info.Servers, "secret") {
			t.Errorf("%s: a worker delivers a buffer for %q: got %v, want %v", name, info.Servers, got, tt.want)
		}
		d.cfg.OnlyOwnServer = false
		if !d.mayDeliver(path, info) {
			t.Errorf("%s: a drain does not deliver the buffer where it is told", name)
		}
	}
}
