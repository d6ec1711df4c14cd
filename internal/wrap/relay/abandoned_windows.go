package relay

// Windows has no lock on a directory, so nothing proves that its owner is dead.

func (*scratchDir) stampAndSweep() {}
