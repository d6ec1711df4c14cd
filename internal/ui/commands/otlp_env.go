package commands

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/input/otlpin"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

func newOTLPEnvCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "otlp-env",
		Short: "Print the variables that make an OpenTelemetry SDK log here",
		Long: `Otlp-env prints the endpoint, the bearer token and the protocol of the OTLP input
that --otlp-listen has last started on this log directory. The token is kept in
the directory and survives restarts.`,
		Example: `  env $(logbraid otlp-env) java -javaagent:opentelemetry-javaagent.jar -jar app.jar
  logbraid otlp-env --endpoint http://collector:4318/v1/logs > otlp.env
  logbraid otlp-env --token`,
		Args: cli.NoArgs,
	}
	var s struct {
		Token string `envconfig:"LOGBRAID_OTLP_TOKEN"`
	}
	addDirFlag(c.Flags())
	url := c.Flags().String("endpoint", "", "print this `URL` instead, such as the input's address for other machines")
	onlyToken := c.Flags().Bool("token", false, "print only the token")
	c.RunE = func(c *cobra.Command, _ []string) error {
		dir, loaded := loadDir(c.Flags(), &s)
		if err := loaded.Check(); err != nil {
			return err
		}
		endpoint, token, err := otlpin.Access(dir, s.Token)
		if err != nil {
			return err
		}
		text := token
		if !*onlyToken {
			text = strings.Join(otlpin.Variables(cmp.Or(*url, endpoint), token), "\n")
		}
		_, err = fmt.Fprintln(c.OutOrStdout(), text)
		return err
	}
	return c
}
