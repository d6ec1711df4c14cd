package publisher

import "testing"

func TestOnlyAProgramsUnlimitedBufferHasNoBackpressure(t *testing.T) {
	for name, tt := range map[string]struct {
		run  *run
		want int64
	}{
		"default":                       {&run{}, 14 << 20},
		"unlimited":                     {&run{cfg: Config{Buffer: Unlimited}}, 0},
		"unlimited output of a command": {&run{cfg: Config{Buffer: Unlimited}, options: options{IsWrapper: true}}, 14 << 20},
	} {
		if got := tt.run.overflowConfig().MaxBacklog; got != tt.want {
			t.Errorf("%s: got a backlog of at most %d bytes, want %d", name, got, tt.want)
		}
	}
}
