// Package launchers runs the listings of docs/guides/several-machines.md under real Slurm, Open MPI, OpenSSH and Dask.
//
// Each test has a cluster of three hosts, made of Linux namespaces. Creating them needs root; the listings run as an ordinary
// user. The namespaces have no names and no link to the machine's network, so they end with the test's processes.
//
//	TEST_FULL=1 go test -tags integration -timeout 30m ./tests/launchers
package launchers
