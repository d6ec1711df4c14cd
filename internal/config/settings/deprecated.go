package settings

// deprecated lists variables of earlier releases. The commands that had them still read them, and no command reports them as
// unknown.
var deprecated = []string{"LOGBRAID_METRICS", "LOGBRAID_SEED", "LOGBRAID_INPUT"}
