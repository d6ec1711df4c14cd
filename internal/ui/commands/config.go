package commands

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

func newConfigCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "config",
		Short: "Show the settings that would apply, and where each comes from",
		Long: `Config takes the same flags and variables as "logbraid collect", starts nothing,
and shows every setting with its value and its origin: a flag, a variable, or
the default. Secrets are masked. If the settings are invalid, it reports the
problems and exits with 2.`,
		Args:        cli.NoArgs,
		Annotations: map[string]string{cli.SameFlagsAsKey: "logbraid collect"},
	}
	asJSON := addJSONFlag(c.Flags())
	cli.AddSettingFlags(c.Flags(), new(collectOptions))
	c.RunE = func(c *cobra.Command, _ []string) error {
		p, values, problems := loadCollectOptions(c.Flags())
		for i := range values {
			switch v := &values[i]; {
			case v.Variable == handlerurl.EnvVar && v.Origin != "default":
				v.Text = handlerurl.RedactList(p.Config.Handlers)
			case v.Origin != "default":
			case v.Variable == handlerurl.EnvVar:
				v.Text = strings.ReplaceAll(v.Text, "://logs/", "://"+p.Config.Dir+"/")
			case v.Variable == "LOGBRAID_NATS_URL" && p.Config.NATS.Configured():
				v.Text = "" // a file supplies the URL
			}
		}
		if err := writeSettings(c.OutOrStdout(), values, *asJSON); err != nil {
			return err
		}
		if problems != nil {
			return &cli.ExitError{Code: cli.ExitUsage, Err: problems}
		}
		return nil
	}
	return c
}

func writeSettings(w io.Writer, values []settings.Value, asJSON bool) error {
	if asJSON {
		type row struct {
			Variable string `json:"variable"`
			Value    string `json:"value"`
			Origin   string `json:"origin"`
		}
		rows := make([]row, len(values))
		for i, v := range values {
			rows[i] = row{v.Variable, v.Text, v.Origin}
		}
		return cli.WriteJSON(w, rows)
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "setting\tvalue\torigin")
	for _, v := range values {
		origin := v.Origin
		if v.Text == "" {
			origin = "not set"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\n", v.Variable, v.Text, origin)
	}
	return t.Flush()
}
