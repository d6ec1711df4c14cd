package sender

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/natsserver"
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
