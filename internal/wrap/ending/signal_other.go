//go:build !unix

package ending

import "os"

type signal struct {
	name   string
	polite bool
}

// signalOf: processes here end with a status only.
func signalOf(*os.ProcessState) (signal, bool) { return signal{}, false }

// signalNumbered: the only one is the SIGTERM that Python reports for a process that multiprocessing has terminated.
func signalNumbered(int) signal { return signal{name: "SIGTERM", polite: true} }
