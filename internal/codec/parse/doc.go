// Package parse makes log records of what other programs print: of lines of text and of JSON, and of
// stack traces. It knows neither publisher nor collector; they take the records that it makes.
package parse
