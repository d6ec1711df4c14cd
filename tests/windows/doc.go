// Package windows tests with real processes what Windows does in its own way: kills, files that are open while they are
// rotated, process trees and pipes. The packages beside it need Unix. .ci/platforms runs it under Wine.
//
// Under Wine 8, CI runs the demo, the README's queries in cmd.exe, kills of workers and master, rotation beside
// readers, the process tree and the Python module with CPython 3.14. It also runs the tests of the buffer, log
// directory, reader and pkg/embedded. The other tests that Wine can run have run outside CI, among them random kills
// and a large Python job (TEST_LONG=1), and a pool from the Windows wheel.
//
// On Windows, a killed worker is logged with its exit status, and a terminated Python child as "child process failed".
// A log file that another program renames or replaces is reported as deleted or shortened.
package windows
