package main

import (
	"bytes"
	"os"
	"os/exec"
	"runtime"
	"testing"
)

func TestMemoryIsThatOfTheChild(t *testing.T) {
	if _, err := os.Stat(gnuTime); err != nil {
		t.Skip("needs GNU time")
	}
	own := bytes.Repeat([]byte{1}, 200e6)
	defer runtime.KeepAlive(own)

	var c cost
	if err := c.run(t.Context(), "", []string{"dd", "if=/dev/zero", "of=/dev/null", "bs=30MB", "count=1"}); err != nil {
		t.Fatal(err)
	}
	if c.memory < 30 || c.memory > 100 {
		t.Errorf("a command with a buffer of 30 MB took %.0f MB, want 30 to 100", c.memory)
	}

	var r Round
	p, err := r.Start(exec.Command("sh", "-c", "echo ready; read line"))
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{p.Await("ready"), p.Send("end"), r.Wait(p)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if r.memory == 0 || r.memory > 100e6 {
		t.Errorf("a shell took %d bytes, want some, and less than 100 MB", r.memory)
	}
}
