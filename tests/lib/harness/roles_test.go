//go:build unix && !(linux && amd64)

package harness

var testRoles map[string]RoleFunc
