//go:build integration

package operator

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A change is one row of the table.
type change struct {
	name    string
	prepare func(*site) // before the start; may be nil
	apply   action
	// A part of what health says meanwhile, in each delivery. "": the change does not concern that delivery.
	direct, stream string

	endsDirectConsumers bool
}

type action func(*site) (undo func())

const (
	otherRole = `{publish: "other", subscribe: "other"}`

	disconnected     = "not connected to NATS"
	unreadable       = "cannot read the stream"
	otlpDisconnected = "the OTLP input cannot deliver records: there is no connection"
	anyHealth        = " " // matches all: the server picks the clients that it disconnects
)

// refusedSubscriptions also run on three servers.
var refusedSubscriptions = []change{
	{name: "worker's role", apply: setRole("w1", otherRole), direct: healthy, stream: healthy},
	{name: "collector's role", apply: setRole("collector", otherRole),
		direct: `subscribe to "logs.>"`, stream: `subscribe to "_INBOX.collector.`},
	{name: "consumers' role", apply: setRole("analyst", otherRole), direct: healthy, stream: healthy, endsDirectConsumers: true},
	{name: "OTLP inbox", apply: denyOTLPInbox, direct: `subscribe to "_INBOX.otlp.`, stream: `subscribe to "_INBOX.otlp.`},
	{name: "optional subjects", apply: byReload(dropOptionalSubjects), direct: healthy, stream: healthy},
	{name: "account's subscriptions", apply: byReload(func(c *setup) { c.accountLimits = "max_subscriptions: 5" }),
		direct: "max_subscriptions", stream: "max_subscriptions"},
}

var otherChanges = []change{
	{name: "nothing", apply: byReload(func(*setup) {}), direct: healthy, stream: healthy},
	{name: "password file first", apply: changePasswordFileFirst, direct: healthy, stream: healthy},
	{name: "password server first", apply: changePasswordServerFirst, direct: disconnected, stream: disconnected},
	{name: "JWT expires", prepare: useExpiringJWT, apply: renewJWTLate, direct: disconnected, stream: disconnected},
	{name: "users removed", apply: byReload(func(c *setup) { clear(c.roles) }), direct: disconnected, stream: disconnected},
	{name: "OTLP user removed", apply: byReload(func(c *setup) { delete(c.roles, "otlp") }),
		direct: otlpDisconnected, stream: otlpDisconnected},
	{name: "inboxes denied at the connect", apply: denyInboxesAtConnect, direct: `subscribe to "_INBOX.`, stream: `subscribe to "_INBOX.`},
	{name: "publishing denied", apply: editRoles("logs.etl.w1", "other", `publish: "logs.>"`, `publish: "other"`),
		direct: healthy, stream: healthy},
	{name: "acknowledgements denied", apply: editRoles(`"_INBOX.>"`, "", "$JS.ACK", "other"),
		direct: "cannot acknowledge records", stream: healthy},
	{name: "roll calls denied", apply: byReload(dropRollCalls), direct: healthy, stream: healthy},
	{name: "API denied", apply: editRoles("$JS.API", "other"), stream: unreadable},
	{name: "connections", apply: byReload(func(c *setup) { c.serverOptions = "max_connections: 2" }), direct: anyHealth, stream: anyHealth},
	{name: "account's connections", apply: byReload(func(c *setup) { c.accountLimits = "max_connections: 2" }),
		direct: anyHealth, stream: anyHealth},
	{name: "subscriptions", apply: byRestart(func(c *setup) { c.serverOptions = "max_subscriptions: 1" }),
		direct: "max_subscriptions", stream: "max_subscriptions"},
	{name: "JetStream off", apply: byReload(func(c *setup) { c.jetStream = false }), stream: unreadable},
	{name: "JetStream off at a restart", apply: byRestart(func(c *setup) { c.jetStream = false }), stream: unreadable},
	{name: "account's JetStream off", apply: byReload(func(c *setup) { c.accountStores = false }), stream: unreadable},
	{name: "stream's subjects", apply: editStream(func(c *jetstream.StreamConfig) { c.Subjects = []string{"other.>"} }), stream: "subjects"},
	{name: "stream's message size", apply: editStream(func(c *jetstream.StreamConfig) { c.MaxMsgSize = 64 }), stream: "above 64 bytes"},
	{name: "stream's size", apply: editStream(func(c *jetstream.StreamConfig) { c.MaxBytes = 100 }), stream: "max_bytes"},
	{name: "stream's age", apply: editStream(func(c *jetstream.StreamConfig) { c.MaxAge = 10 * time.Second }), stream: healthy},
	{name: "consumers deleted", apply: deleteConsumers, stream: healthy},
}

func TestRefusedSubscriptionsComeBack(t *testing.T) { runTable(t, refusedSubscriptions, simulate) }

func TestOtherChangesAreSurvived(t *testing.T) {
	long.Full(t)
	runTable(t, otherChanges, simulate)
}

func runTable(t *testing.T, table []change, withSite func(t *testing.T, delivery string, scenario func(*site))) {
	for _, c := range table {
		for delivery, wantHealth := range map[string]string{"direct": c.direct, "stream": c.stream} {
			if wantHealth != "" {
				t.Run(c.name+"/"+delivery, func(t *testing.T) {
					withSite(t, delivery, func(s *site) { s.makeAndUndo(c, wantHealth) })
				})
			}
		}
	}
}

func (s *site) makeAndUndo(c change, wantHealth string) {
	if c.prepare != nil {
		c.prepare(s)
	}
	s.start()
	undo := c.apply(s)
	s.runFor(25 * time.Second)
	s.Log("health meanwhile:", s.health())
	s.runUntil("health to say "+wantHealth, func() bool { return strings.Contains(s.health(), wantHealth) })
	testutil.Must(s, s.report().Liveness())
	if c.endsDirectConsumers && s.delivery == "direct" {
		for name, r := range s.readers {
			s.until("the error of the "+name+" consumer", func() bool {
				return r.is(func() bool { return errors.Is(r.err, nats.ErrPermissionViolation) })
			})
		}
		clear(s.readers)
	}

	undo()
	s.until("health, without a request", func() bool { return s.health() == healthy })
	s.awaitFlow()
	s.awaitControl()
	s.checkCounts()
}

// awaitControl waits until an operator can change the worker's level, and ask for its tasks.
func (s *site) awaitControl() {
	nc := s.connectOperator()
	request := fmt.Appendf(nil, `{"levels":"debug","for":%d}`, time.Hour)
	s.until("a level change", func() bool {
		_, err := nc.Request(wire.ChangeLevelsSubject("logs"), request, 5*time.Second)
		return err == nil && s.worker.Level("worker") == record.Debug
	})
	s.until("the tasks", func() bool {
		list, err := s.collector.Tasks(s.Context(), 0)
		return err == nil && len(list.Unanswered) == 0
	})
}

func (s *site) connectOperator() *nats.Conn {
	cfg := s.login("operator")
	if cfg.User != "" {
		cfg.Password, cfg.PasswordFile = "pw", ""
	}
	nc := testutil.Value(natsconn.Connect(cfg, slog.New(slog.DiscardHandler), natsconn.Hooks{}))
	s.Cleanup(func() { natsconn.Close(nc) })
	return nc
}

func byReload(edit func(*setup)) action {
	return func(s *site) func() {
		s.reload(s.right.with(edit))
		return func() { s.reload(s.right) }
	}
}

func byRestart(edit func(*setup)) action {
	return func(s *site) func() {
		s.restart(s.right.with(edit))
		return func() { s.restart(s.right) }
	}
}

func setRole(user, role string) action { return byReload(func(c *setup) { c.roles[user] = role }) }

func editRoles(oldAndNew ...string) action {
	return byReload(func(c *setup) { c.replaceInRoles(oldAndNew...) })
}

func dropOptionalSubjects(c *setup) {
	c.replaceInRoles(`, "logs-levels"]`, "]", `, "$SRV.>", "logs-stats", "logs-change-levels"`, "")
}

func dropRollCalls(c *setup) { c.replaceInRoles(`    "logs-levels"`, "") }

func denyInboxesAtConnect(s *site) func() {
	s.restart(s.right.with(func(c *setup) { c.replaceInRoles(`"_INBOX.>"`, `"_INBOX.>"`, "_INBOX.", "other.") }))
	return func() { s.reload(s.right) }
}

// denyOTLPInbox also checks that requests are not written while they cannot be acknowledged.
func denyOTLPInbox(s *site) func() {
	s.checkCounts()
	undo := editRoles("_INBOX.otlp", "other")(s)
	s.until("the refusal", func() bool { return s.input.Health() != nil })
	before := len(s.stored("otlp"))
	return func() {
		if n := len(s.stored("otlp")) - before; n > 0 {
			s.Errorf("got %d records of failed requests, want none", n)
		}
		undo()
	}
}

func changePasswordFileFirst(s *site) func() {
	s.right.password = "another"
	s.writeFile("password", s.right.password)
	return func() { s.reload(s.right) }
}

func changePasswordServerFirst(s *site) func() {
	s.right.password = "another"
	s.reload(s.right)
	return func() { s.writeFile("password", s.right.password) }
}

// useExpiringJWT gives all clients credentials that last 20 seconds, and writes lasting ones into renewed.creds.
func useExpiringJWT(s *site) {
	public := func(key nkeys.KeyPair) string { return testutil.Value(key.PublicKey()) }
	operator := testutil.Value(nkeys.CreateOperator())
	sign := func(claims jwt.Claims) string { return testutil.Value(claims.Encode(operator)) }
	accountKey := testutil.Value(nkeys.CreateAccount())
	account := jwt.NewAccountClaims(public(accountKey))
	account.Limits.JetStreamLimits = jwt.JetStreamLimits{MemoryStorage: -1, DiskStorage: -1, Streams: -1, Consumer: -1}
	system := jwt.NewAccountClaims(public(testutil.Value(nkeys.CreateAccount())))
	s.right.trust = fmt.Sprintf("operator: %q\nsystem_account: %s\nresolver: MEMORY\nresolver_preload {%s: %q, %s: %q}",
		sign(jwt.NewOperatorClaims(public(operator))), system.Subject, system.Subject, sign(system), account.Subject, sign(account))

	for file, life := range map[string]time.Duration{"user.creds": 20 * time.Second, "renewed.creds": time.Hour} {
		key := testutil.Value(nkeys.CreateUser())
		user := jwt.NewUserClaims(public(key))
		user.Expires = time.Now().Add(life).Unix()
		creds := testutil.Value(jwt.FormatUserConfig(testutil.Value(user.Encode(accountKey)), testutil.Value(key.Seed())))
		s.writeFile(file, string(creds))
	}
	s.client = func(c *natsserver.Config) {
		c.User, c.PasswordFile = "", ""
		c.Creds = s.path("user.creds")
	}
}

func renewJWTLate(s *site) func() {
	return func() { s.writeFile("user.creds", testutil.ReadFile(s, s.path("renewed.creds"))) }
}

func editStream(edit func(*jetstream.StreamConfig)) action {
	return func(s *site) func() {
		js := natsclient.JetStream(s.connectOperator())
		right := testutil.Value(js.Stream(s.Context(), "LOGS")).CachedInfo().Config
		wrong := right
		edit(&wrong)
		testutil.Value(js.UpdateStream(s.Context(), wrong))
		return func() { testutil.Value(js.UpdateStream(s.Context(), right)) }
	}
}

func deleteConsumers(s *site) func() {
	stream := testutil.Value(natsclient.JetStream(s.connectOperator()).Stream(s.Context(), "LOGS"))
	for name := range stream.ConsumerNames(s.Context()).Name() {
		if err := stream.DeleteConsumer(s.Context(), name); !errors.Is(err, jetstream.ErrConsumerNotFound) {
			testutil.Must(s, err)
		}
	}
	return func() {}
}
