//go:build !unix

package ending

import "os"

type signal struct {
	name   string
	polite bool
}

// signalOf always reports false: on these systems a process ends only with an exit status.
func signalOf(*os.ProcessState) (signal, bool) { return signal{}, false }

// signalNumbered always returns SIGTERM. The only signal on these systems is the one that Python reports for a process
// terminated by multiprocessing.
func signalNumbered(int) signal { return signal{name: "SIGTERM", polite: true} }
