// Package jsonline writes and reads JSON as it stands in a line of the log: strings with everything
// escaped that acts on a terminal, a strict scanner that works in place, and the fixed beginning
// and end of our own lines. It knows nothing of records, and imports nothing of ours.
package jsonline
