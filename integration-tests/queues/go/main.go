// The program for franz-go. real_clients.py describes its commands.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	ctx   = context.Background()
	name  = os.Args[3]
	plain = connect()
	admin = kadm.NewClient(plain)
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func require(holds bool, what string) {
	if !holds {
		log.Panic("Expected ", what)
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options,
		kgo.SeedBrokers(strings.Split(os.Args[2], ",")...),
		kgo.MetadataMinAge(250*time.Millisecond),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)))...))
}

func create(topic string) {
	must(admin.CreateTopic(ctx, 3, -1, nil, topic))
}

func expect(consumer *kgo.Client, value string) {
	fetches := consumer.PollRecords(ctx, 1)
	check(fetches.Err())
	got := string(fetches.Records()[0].Value)
	require(got == value, value+", but got "+got)
}

func basics() {
	create(name)
	producer := connect(kgo.TransactionalID(name), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for _, value := range []string{"aborted", "committed"} {
		check(producer.BeginTransaction())
		check(producer.ProduceSync(ctx, &kgo.Record{Topic: name, Value: []byte(value)}).FirstErr())
		check(producer.EndTransaction(ctx, value == "committed"))
	}
	for _, protocol := range [][]kgo.Opt{nil, {kgo.ServerSideBalancer()}} {
		consumer := connect(append(protocol, kgo.ConsumerGroup(name), kgo.ConsumeTopics(name),
			kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
		expect(consumer, "committed")
		check(consumer.CommitUncommittedOffsets(ctx))
		consumer.Close()
		offset, _ := must(admin.FetchOffsets(ctx, name)).Lookup(name, 0)
		require(offset.At >= 3, "a committed offset")
		var start kadm.Offsets
		start.AddOffset(name, 0, 0, -1)
		check(admin.CommitAllOffsets(ctx, name, start))
	}
	require(len(must(admin.ListTopics(ctx, name))[name].Partitions) == 3, "three partitions")
	end, _ := must(admin.ListEndOffsets(ctx, name)).Lookup(name, 0)
	require(end.Offset == 4, "the end offset 4")
	require(len(must(admin.DescribeAllLogDirs(ctx, nil))) > 0, "log directories")
	require(must(admin.ListTransactions(ctx, nil, nil))[name].TxnID == name, "the transactional id")
	require(must(admin.ListGroups(ctx))[name].Group == name, "the group")
	must(admin.DeleteGroup(ctx, name))
	must(admin.DeleteTopic(ctx, name))
}

func pattern() {
	consumer := connect(kgo.ServerSideBalancer(), kgo.ConsumerGroup(name), kgo.ConsumeRegex(),
		kgo.ConsumeTopics("^"+name+"-[0-9]+$"), kgo.MetadataMaxAge(2*time.Second))
	defer consumer.Close()
	for _, topic := range []string{name + "-other", name + "-1", name + "-2"} {
		create(topic)
		check(plain.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(topic)}).FirstErr())
		if !strings.HasSuffix(topic, "other") {
			expect(consumer, topic)
		}
	}
	// The client falls back to the classic protocol without an error.
	group := must(admin.DescribeConsumerGroups(ctx, name))[name]
	require(len(group.Members) == 1, "a member of the consumer protocol")
}

func startAtEarliest() {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig,
		ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: kmsg.StringPtr("earliest")}},
	}}
	check(kerr.ErrorForCode(must(request.RequestWith(ctx, plain)).Resources[0].ErrorCode))
}

// Returns the acknowledgement that the record's value asks for.
func work(consumer *kgo.Client, record *kgo.Record, lock time.Duration) kgo.AckStatus {
	action, _, _ := strings.Cut(string(record.Value), "-")
	isFirst := record.DeliveryCount() == 1
	switch {
	case action == "reject":
		return kgo.AckReject
	case action == "release" || action == "retry" && isFirst:
		return kgo.AckRelease
	case action == "expire" && isFirst:
		time.Sleep(lock * 3 / 2)
	case action == "renew":
		for begin := time.Now(); time.Since(begin) < 2*lock; time.Sleep(lock / 10) {
			record.Ack(kgo.AckRenew)
			check(consumer.FlushAcks(ctx))
		}
	}
	return kgo.AckAccept
}

func queue() {
	lock := time.Duration(must(strconv.Atoi(os.Args[4]))) * time.Millisecond
	create(name)
	startAtEarliest()
	polling, stop := context.WithCancel(ctx)
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			value := []byte(lines.Text())
			plain.Produce(ctx, &kgo.Record{Topic: name, Key: value, Value: value},
				func(_ *kgo.Record, err error) { check(err) })
		}
		stop()
	}()
	var failed sync.Map // the partitions in which an acknowledgement has failed
	consumer := connect(kgo.ShareGroup(name), kgo.ConsumeTopics(name),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			for _, result := range results {
				if result.Err != nil {
					failed.Store(result.Partition, true)
				}
			}
		}))
	defer consumer.Close()
	for polling.Err() == nil {
		var finished []*kgo.Record
		for _, record := range consumer.PollFetches(polling).Records() {
			fmt.Println("got", string(record.Value), record.DeliveryCount())
			status := work(consumer, record, lock)
			record.Ack(status)
			if status != kgo.AckRelease {
				finished = append(finished, record)
			}
		}
		check(consumer.FlushAcks(ctx))
		for _, record := range finished {
			outcome := "confirmed"
			if _, hasFailed := failed.Load(record.Partition); hasFailed {
				outcome = "failed"
			}
			fmt.Println(outcome, string(record.Value))
		}
		failed.Clear()
	}
}

func main() {
	map[string]func(){"basics": basics, "pattern": pattern, "queue": queue}[os.Args[1]]()
}
