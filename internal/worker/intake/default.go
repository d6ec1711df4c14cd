package intake

// LendDefault makes a *publisher.Publisher the process's default publisher until restore is called. Package publisher sets
// it.
var LendDefault func(publisher any) (restore func())
