package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"

	"github.com/logbraid/logbraid/pkg/embedded"
)

// startSubscriber returns once the subscriber has printed its first line.
func startSubscriber(m *embedded.Master) (stop func(), err error) {
	cmd := exec.Command("bin/subscriber")
	cmd.Env = append(os.Environ(), m.ReaderEnv()...) // the URL and a read-only token
	cmd.Stderr = os.Stderr
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	out := bufio.NewReader(pipe)
	if _, err := out.ReadString('\n'); err != nil {
		return nil, fmt.Errorf("the subscriber has exited: %v", cmd.Wait())
	}
	return func() {
		cmd.Process.Signal(os.Interrupt)
		io.Copy(os.Stdout, out)
		cmd.Wait()
	}, nil
}
