package cli

import (
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
)

// AddFlagAlias makes a command accept a flag under its former name too.
func AddFlagAlias(c *cobra.Command, former, name string) {
	normalize := c.Flags().GetNormalizeFunc()
	c.Flags().SetNormalizeFunc(func(fs *pflag.FlagSet, given string) pflag.NormalizedName {
		if given == former {
			given = name
		}
		return normalize(fs, given)
	})
}

// AddIgnoredFlag makes a command accept an obsolete flag, and ignore it with a warning.
func AddIgnoredFlag(c *cobra.Command, name, why string) {
	c.Flags().Func(name, "", func(string) error {
		c.PrintErrf("%s: warning: --%s is deprecated and ignored: %s\n", c.Root().Name(), name, why)
		return nil
	})
	c.Flags().Lookup(name).Hidden = true
}

// DeprecatedDefaultFromEnv makes a deprecated environment variable the default of a flag. It sets the command's PreRunE.
func DeprecatedDefaultFromEnv(c *cobra.Command, flag, variable string) {
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		var problems problem.List
		if text := strings.TrimSpace(os.Getenv(variable)); text != "" && !c.Flags().Changed(flag) && c.Flags().Set(flag, text) != nil {
			problems.Add(variable, text, "not a valid value of --"+flag, "")
		}
		return problems.Err()
	}
}

// versionCommand returns the hidden "version" command. Unlike --version, it can also write JSON.
func versionCommand(text string) *cobra.Command {
	c := &cobra.Command{Use: "version", Short: "Show the version", Hidden: true}
	asJSON := c.Flags().Bool("json", false, "write JSON")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if *asJSON {
			return WriteJSON(c.OutOrStdout(), program.ReadBuildInfo())
		}
		_, err := io.WriteString(c.OutOrStdout(), text)
		return err
	}
	return c
}
