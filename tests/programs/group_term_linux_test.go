//go:build integration

package programs

import (
	"os"
	"testing"
)

func TestStopThatArrivesTwiceLetsBothMainsFinish(t *testing.T) {
	c := newCell(t, entry{launcher: "main", location: ownLog})
	c.startScenario("stopped twice").WaitOK()
	for _, checkpoint := range []string{"saved.worker", "saved.master"} {
		if _, err := os.Stat(c.path(checkpoint)); err != nil {
			t.Errorf("got %v, want the checkpoint", err)
		}
	}
}
