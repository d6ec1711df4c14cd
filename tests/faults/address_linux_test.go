package faults

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestJoinTokenUpdatesWhenHostIPChanges(t *testing.T) {
	long.Costly(t)
	h := newHosts(t, "m", "a")
	c, dir := plug(h[0], h[1], 1), t.TempDir()
	h[0].start(nil, harness.Program(t, "embedded"), "--dir", dir, "--listen", "0.0.0.0:4222", "--", "cat")
	names := func(address string) func() bool {
		return func() bool {
			token, err := join.ReadToken(joinToken(t, dir), "")
			return err == nil && slices.Equal(token.Addresses, []string{address})
		}
	}
	harness.Until(t, "the first address", names("10.0.1.1:4222"))
	h[0].ip("address", "delete", "10.0.1.1/24", "dev", c.inner)
	h[0].ip("address", "add", "10.0.1.9/24", "dev", c.inner)
	harness.Until(t, "the new address", names("10.0.1.9:4222"))
}
