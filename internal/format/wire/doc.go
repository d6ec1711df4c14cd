// Package wire is what publishers and collectors agree on, byte by byte: how a line ends, the header of a message
// that carries lines, its subject, and the collector's answer. It does no I/O. docs/reference/formats.md is the same for people.
package wire
