// Package vm tests logbraid on a kernel's NFS, and with systemd as PID 1.
//
// The tests format a disk and install services, so they run only in the virtual machine that this boots:
//
//	.ci/full vm
//
// The guest has one emulated CPU, and the tests share a quota, so they run one at a time.
package vm
