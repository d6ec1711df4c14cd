// Package scripts is the part of the example service that starts commands.
package scripts

import (
	"bufio"
	"context"
	"errors"
	"os"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/embedded"
)

// A Runner runs shell scripts.
type Runner struct {
	// Passthrough lets a script print directly. Otherwise the runner logs each line of the script's output.
	Passthrough bool

	Master *embedded.Master // logbraid: required, also in tests
}

// Run runs one script, and waits for it.
func (r Runner) Run(name, script string) error {
	log := logrus.WithField("script", name)
	log.Info("starting")

	// logbraid: instead of exec.Command("sh", "-c", script). The result is an *embedded.Cmd, which has the fields and
	// methods of an *exec.Cmd. A failed exit is logged under the worker name.
	cmd := r.Master.Command(context.Background(), name, "sh", "-c", script)

	if r.Passthrough {
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		cmd.Tee = true // logbraid: log this output as well
		return cmd.Run()
	}

	// logbraid: no Tee here. These lines reach the log through logrus, so Tee would log each of them twice.
	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return err
	}
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		log.Info(lines.Text())
	}
	return errors.Join(lines.Err(), output.Close(), cmd.Wait())
}
