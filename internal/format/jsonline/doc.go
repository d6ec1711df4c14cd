// Package jsonline writes and reads the JSON of a log line. It has a string encoder that escapes everything that could
// control a terminal, a strict scanner that works in place, and readers for the fixed head and trailer of logbraid's own lines.
// It does not depend on the record type, and imports no other logbraid package.
package jsonline
