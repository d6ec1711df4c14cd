// Package windows tests with real processes what Windows does in its own way: kills, files that are open while they are
// rotated, process trees and pipes. The packages beside it need Unix. .ci/platforms runs it under Wine.
//
// Under Wine 8, CI runs the demo, the README's queries in cmd.exe, kills of workers and master, rotation beside
// readers, the process tree and the Python module with CPython 3.14. It also runs the tests of the buffer, log
// directory, reader and pkg/embedded. The other tests that Wine can run have run outside CI, among them random kills
// and a large Python job (TEST_LONG=1), and a pool from the Windows wheel.
//
// These have not run:
//
//   - The control socket, and what needs it: sharing a directory, the simulation, and "stats", "healthcheck" and "level"
//     without --http.
//   - PowerShell, and cmd.exe other than Wine's.
//   - Closing the console, and its colours.
//   - Inherited ACLs, a second account's access to the named pipes, and NTFS's rules for deleting and replacing open files.
//   - The crash of a Python child, Python before 3.14, pythonw and "pip install".
//   - PeekNamedPipe, zero-byte reads and named pipes, other than Wine's.
//   - The tests of real processes outside this package, which need Unix, and the build of the Windows archives.
//
// On Windows, a killed worker is logged with its exit status, and a terminated Python child as "child process failed".
// A log file that another program renames or replaces is reported as deleted or shortened.
package windows
