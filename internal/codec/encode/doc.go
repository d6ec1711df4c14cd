// Package encode turns a log call's values into a record: one line of valid JSON with unique keys, truncated to a maximum
// size. It does no I/O and keeps no state except pools and caches.
package encode
