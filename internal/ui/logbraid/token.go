package logbraid

import "github.com/spf13/cobra"

// requirePageToken forces --http-auth on in each command that can serve the status page. It remains optional in "collector"
// and "embedded", which were released with a page that needs no token on loopback.
func requirePageToken(root *cobra.Command) {
	for _, c := range root.Commands() {
		flag := c.Flags().Lookup("http-auth")
		if flag == nil {
			continue
		}
		flag.Hidden = true
		run := c.RunE
		c.RunE = func(c *cobra.Command, args []string) error {
			if err := c.Flags().Set(flag.Name, "true"); err != nil { // the last value wins, and overrides the variable
				return err
			}
			return run(c, args)
		}
	}
}
