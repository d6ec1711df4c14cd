package intake

// LendDefault makes a *publisher.Publisher the process's publisher until restore is called. That package sets it.
var LendDefault func(publisher any) (restore func())
