package bridge

// IsClosed reports whether a *publisher.Publisher has ended its run, or is ending it. Package publisher sets it.
var IsClosed func(publisher any) bool
