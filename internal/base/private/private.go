// Package private is the one way in which this module's commands and packages reach what users should not.
//
// A public struct embeds a [Part] under an unexported name, in its package's private.go:
//
//	type privatePart = private.Part[options]
//
//	type Config struct {
//		Dir string
//		//lint:ignore U1000 private.Of reaches it
//		privatePart
//	}
//
// Code in this module then writes private.Of(&cfg).Run = id. The type options stays unexported, so neither it nor its
// fields and methods are in the public API, and users cannot import this package.
package private

// A Part holds the fields and methods of a public struct that are only for this module.
type Part[T any] struct{ value T }

func (p *Part[T]) part() *T { return &p.value }

// Of returns the private part of a pointer to a struct that embeds a [Part].
func Of[T any](public interface{ part() *T }) *T { return public.part() }
