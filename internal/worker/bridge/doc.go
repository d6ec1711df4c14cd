// Package bridge holds what a worker, a master and a relay do alike for their process: the signals and the exit of Main, the
// claim to the runtime's crash output, and the warning of stuck tasks.
package bridge
