package collector

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/micro"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// registerService makes the collector a NATS service, which answers with its numbers, lists tasks and changes levels. There may be
// several: each answers.
func (c *Collector) registerService(prefix string) error {
	service, err := micro.AddService(c.conn, micro.Config{
		Name:               "logbraid",
		Version:            "1.0.0", // of what the endpoints answer
		Description:        "Writes the records under " + prefix + ".> into " + c.staticStats.Dir,
		Metadata:           map[string]string{"version": c.staticStats.Version},
		QueueGroupDisabled: true,
	})
	if err != nil {
		return err
	}
	err = service.AddEndpoint("change-levels", micro.HandlerFunc(func(r micro.Request) {
		if limit, ok := strings.CutPrefix(string(r.Data()), wire.TasksRequestPrefix); ok {
			go c.replyTasks(r.Reply(), limit) // a level change must not wait for the workers' answers
			return
		}
		var change LevelChange
		err := json.Unmarshal(r.Data(), &change)
		if err == nil {
			_, err = c.ChangeLevels(change)
		}
		if err != nil {
			_ = r.Error("400", err.Error(), nil)
			return
		}
		_ = r.Respond(nil)
	}), micro.WithEndpointSubject(wire.ChangeLevelsSubject(prefix)))
	if err != nil {
		return err
	}
	return service.AddEndpoint("stats", micro.HandlerFunc(func(r micro.Request) {
		s := c.Stats()
		for err := r.RespondJSON(s); err != nil && len(s.Runs) > 0; err = r.RespondJSON(s) { // too long for a message
			slices.SortFunc(s.Runs, RunStats.Compare)
			s.Runs = s.Runs[:len(s.Runs)/2]
		}
	}), micro.WithEndpointSubject(prefix+"-stats"))
}

// replyTasks sends as many of the oldest tasks as fit into a message. A micro.Request cannot be answered after its handler
// has returned.
func (c *Collector) replyTasks(to, limit string) {
	n, _ := strconv.Atoi(limit) // or else the maximum
	list, err := c.Tasks(context.Background(), n)
	if err != nil && !errors.Is(err, errStandby) { // the active collector replies too
		_ = c.conn.PublishMsg(&nats.Msg{Subject: to, Header: nats.Header{micro.ErrorCodeHeader: {"503"}, micro.ErrorHeader: {err.Error()}}})
		return
	}
	for {
		reply, _ := json.Marshal(list) // it came as JSON
		err := c.conn.Publish(to, reply)
		if !errors.Is(err, nats.ErrMaxPayload) || len(list.Tasks)+len(list.Unanswered) == 0 {
			return
		}
		if len(list.Unanswered) > len(list.Tasks) { // the names of the dead must not push out the tasks of the living
			list.Unanswered = list.Unanswered[:len(list.Unanswered)/2]
		} else {
			list.Truncate(len(list.Tasks) / 2)
		}
	}
}
