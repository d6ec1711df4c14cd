package logbraid

import "github.com/spf13/cobra"

// requirePageToken turns --http-auth on for good in each command that can serve the status page. In "collector" and
// "embedded", which were released with a page that is open on loopback, it is an option.
func requirePageToken(root *cobra.Command) {
	for _, c := range root.Commands() {
		flag := c.Flags().Lookup("http-auth")
		if flag == nil {
			continue
		}
		flag.Hidden = true
		run := c.RunE
		c.RunE = func(c *cobra.Command, args []string) error {
			if err := c.Flags().Set(flag.Name, "true"); err != nil { // the last value counts, and overrides the variable
				return err
			}
			return run(c, args)
		}
	}
}
