package embedded

import (
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/config/settings"
)

// A configChange is what the function given to MainWith or FromEnvWith has done to the environment's configuration.
type configChange struct {
	before Config
	after  Config
}

// changed returns those of the named fields of Config that the program has changed.
func (c configChange) changed(fields ...string) []string {
	before, after := reflect.ValueOf(c.before), reflect.ValueOf(c.after)
	return slices.DeleteFunc(slices.Clone(fields), func(name string) bool {
		a, b := before.FieldByName(name), after.FieldByName(name)
		bothEmpty := a.Kind() == reflect.Slice && a.Len()+b.Len() == 0 // envconfig.Process turns nil into an empty list
		return bothEmpty || reflect.DeepEqual(a.Interface(), b.Interface())
	})
}

// warnOfUnused gives one notice for those of the fields that the program has changed.
func (c configChange) warnOfUnused(reason string, fields ...string) {
	if unused := c.changed(fields...); len(unused) > 0 {
		log := c.after.withDefaults().Diagnostics
		log.Warn("these fields of Config are not used: "+reason, "fields", strings.Join(unused, ","))
	}
}

// environ returns the process's environment, followed by the changes as variables.
func (c configChange) environ() []string {
	if c.after.CloseTimeout < 0 { // only a master can wait without a timeout
		c.after.CloseTimeout = c.before.CloseTimeout
	}
	before := settings.ToEnviron(&c.before)
	changes := slices.DeleteFunc(settings.ToEnviron(&c.after), func(v string) bool {
		return slices.Contains(before, v)
	})
	return append(os.Environ(), changes...)
}
