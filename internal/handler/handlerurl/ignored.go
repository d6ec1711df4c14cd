package handlerurl

// Ignored has the options of file handlers that no longer have an effect, and what replaces each.
var Ignored = map[string]string{"fsync": "LOGBRAID_FSYNC"}
