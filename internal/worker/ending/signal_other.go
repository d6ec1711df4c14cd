//go:build !unix

package ending

import "os"

// signalOf returns none: on these systems a process ends only with an exit status.
func signalOf(*os.ProcessState) signal { return signal{} }

// signalByNumber always returns SIGTERM. The only signal on these systems is the one that Python reports for a process
// terminated by multiprocessing.
func signalByNumber(int) signal { return signal{name: "SIGTERM", requestsExit: true} }
