// Package spawners tests each row of the table "Prefork, upgrades and plugins" in docs/guides/go-master.md, most with the real
// libraries. It is a module of its own, so that they are not dependencies of logbraid.
package spawners
