package handlerurl

// Ignored maps each file handler option that no longer has an effect to the setting that replaces it.
var Ignored = map[string]string{"fsync": "LOGBRAID_FSYNC"}
