package commands

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/otlpin"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

func newJoinTokenCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "join-token",
		Short: "Print a token that lets workers on other machines join a master",
		Long: `Join-token prints one value for LOGBRAID_JOIN: the address of the master on this log
directory, the fingerprint of its certificate, and a secret. The master must have
been started with --listen HOST:PORT; it need not be running.

The token's holder can publish records for one app, but not read. It stays
valid across restarts. --revoke invalidates all tokens and prints a new one. Joined
workers are then disconnected within seconds and keep their records buffered.

If jobs share the directory, each app has its own token; choose one with --app.
The default is the token of the job that runs this command, or else the master's.`,
		Example: `  logbraid join-token --dir logs
  logbraid join-token --dir logs | ssh node2 "umask 077; cat > join-token"
  logbraid join-token --dir logs --revoke`,
		Args: cli.NoArgs,
	}
	addDirFlag(c.Flags())
	revoke := c.Flags().Bool("revoke", false, "invalidate all earlier tokens")
	app := c.Flags().String("app", "", "print the token of the job with this app `name`")
	address := c.Flags().String("address", "", "the `host:port` that workers dial, if it is not the one that the master listens on")
	c.RunE = func(c *cobra.Command, _ []string) error {
		var problems problem.List
		if err := join.CheckAddress(*address); *address != "" && err != nil {
			problems.Add("--address", *address, err.Error(), "node1:4222")
		}
		dir, loaded := loadDirSetting(c.Flags())
		noteEarlierDirs(c)
		if err := loaded.JoinProblems(problems.Err()); err != nil {
			return err
		}
		keys := join.KeyStoreIn(layout.StatePath(dir))
		if *revoke {
			if err := keys.RevokeAll(); err != nil {
				return fmt.Errorf("%s: %w", dir, err)
			}
			fmt.Fprintln(c.ErrOrStderr(), program.Name()+": all earlier join tokens are revoked in", dir)
		}
		token, err := exportTokenFromEnv(keys, *app)
		switch {
		case *revoke && errors.Is(err, join.ErrNotListening):
			return nil
		case err != nil:
			return fmt.Errorf("no join token in %s: %w", dir, err)
		case *address != "":
			token.Addresses = []string{*address}
		}
		_, err = fmt.Fprintln(c.OutOrStdout(), token.Encode())
		return err
	}
	return c
}

// exportTokenFromEnv returns the token of app or, if that is empty, of the job that this process is part of.
func exportTokenFromEnv(keys join.KeyStore, app string) (join.Token, error) {
	if app == "" {
		return keys.ExportToken(wire.JobFromEnv(nil), os.Getenv("LOGBRAID_APP"))
	}
	token, err := keys.ExportToken("", app)
	if err == nil && token.App != app {
		return join.Token{}, fmt.Errorf("no job with the app %q has run there; the master's app is %q", app, token.App)
	}
	return token, err
}

func newOTLPEnvCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "otlp-env",
		Short: "Print the variables that point an OpenTelemetry SDK at this log",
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
		dir, loaded := loadDirSetting(c.Flags(), &s)
		noteEarlierDirs(c)
		if err := loaded.JoinProblems(); err != nil {
			return err
		}
		if *onlyToken {
			noteIgnoredFlags(c, "--token prints only the token", "endpoint")
		}
		endpoint, token, err := otlpin.Endpoint(dir, s.Token)
		if err != nil {
			return err
		}
		text := token
		if !*onlyToken {
			text = strings.Join(otlpin.ExporterEnv(cmp.Or(*url, endpoint), token), "\n")
		}
		_, err = fmt.Fprintln(c.OutOrStdout(), text)
		return err
	}
	return c
}
