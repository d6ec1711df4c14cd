// Package wakeup wakes a goroutine that waits on a channel.
package wakeup

// Send puts a token into c, unless it has one. It never blocks. c needs a capacity of 1, so that a goroutine that is busy
// finds the token when it next waits.
func Send(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
