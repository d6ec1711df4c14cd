// Worker is the README's worker as a whole program.
package main

import (
	"context"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() { publisher.Main(run) }

func run(ctx context.Context, pub *publisher.Publisher) error {
	pub.InstallLogrus(logrus.StandardLogger())
	logrus.WithField("rows", 120).Info("table loaded")
	return placeOrder()
}

func placeOrder() error {
	logrus.WithField("ms", 812).Warn("slow query")
	logrus.WithField("logger", "orders").Info("order placed")
	return nil
}
