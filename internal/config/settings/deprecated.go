package settings

// deprecated are variables of earlier releases. The commands that had them still read them; to all others they are no typing errors.
var deprecated = []string{"LOGBRAID_METRICS", "LOGBRAID_SEED", "LOGBRAID_INPUT"}
