// Package wire defines the byte-level protocol between publishers and collectors: the end of a line, the header and subject
// of a message that carries lines, and the collector's reply. It does no I/O. docs/reference/wire-format.md documents the same
// formats.
package wire
