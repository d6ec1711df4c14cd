//go:build unix

package harness

import "strings"

// An Option changes how a role's process is started.
type Option func(*Command)

func applyOptions(c Command, options []Option) Command {
	for _, o := range options {
		o(&c)
	}
	return c
}

// WithName gives the process a name for messages.
func WithName(name string) Option { return func(c *Command) { c.Name = name } }

// Env adds environment variables, NAME=value.
func Env(variables ...string) Option {
	return func(c *Command) { c.Env = append(c.Env, variables...) }
}

// Value returns the value that the option gives an environment variable.
func (o Option) Value(name string) string {
	var c Command
	o(&c)
	value := ""
	for _, e := range c.Env {
		if v, ok := strings.CutPrefix(e, name+"="); ok {
			value = v
		}
	}
	return value
}

// WithWrapper runs the process under a wrapper program: WithWrapper("prlimit", "--nofile=20", "--").
func WithWrapper(wrapper ...string) Option { return func(c *Command) { c.Args = wrapper } }

// InGroup puts the process into a group, whose members are killed together.
func InGroup(g *Group) Option { return func(c *Command) { c.Group = g } }
