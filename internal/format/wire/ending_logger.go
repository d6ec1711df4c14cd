package wire

// IsEndingLogger reports whether logbraid writes its records about endings to this logger.
func IsEndingLogger(logger string) bool { return logger == OwnLogger || logger == CommandLogger }
