// The applications for franz-go. measure.py describes the input and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// The session sends the offsets of the records that it has consumed, so it needs an input.
func transact(session *kgo.GroupTransactSession) error {
	if err := session.PollFetches(ctx).Err(); err != nil {
		return err
	}
	if err := session.Begin(); err != nil {
		return err
	}
	err := session.ProduceSync(ctx, kgo.StringRecord("record")).FirstErr()
	if isCommitted, err := session.End(ctx, err == nil); !isCommitted {
		return fmt.Errorf("the transaction was not committed: %v", err)
	}
	return nil
}

func newStep(name, role, topic, group string, options []kgo.Opt) func() error {
	switch role {
	case "idempotent":
		client := must(kgo.NewClient(options...))
		return func() error { return client.ProduceSync(ctx, kgo.StringRecord(name)).FirstErr() }
	case "transactional":
		session := must(kgo.NewGroupTransactSession(append(options, kgo.TransactionalID(name),
			kgo.ConsumerGroup(group), kgo.ConsumeTopics("input-0"))...))
		return func() error { return transact(session) }
	}
	client := must(kgo.NewClient(append(options,
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())...))
	return func() error {
		if err := client.PollFetches(ctx).Err(); err != nil {
			return err
		}
		return client.CommitUncommittedOffsets(ctx)
	}
}

func run(words []string) {
	name, role, topic, group := words[0], words[1], words[2], words[3]
	options := []kgo.Opt{kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.ClientID(name), kgo.DefaultProduceTopic(topic)}
	if len(words) > 4 {
		options = append(options, failoverOptions(new(net.Dialer).DialContext)...)
	}
	for step := newStep(name, role, topic, group, options); ; time.Sleep(200 * time.Millisecond) {
		if err := step(); err != nil {
			log.Println(name, err)
		} else {
			fmt.Println(name)
		}
	}
}

func main() {
	for _, line := range os.Args[2:] {
		go run(strings.Fields(line))
	}
	select {}
}
