// The driver for franz-go and Sarama. ../driver.py describes its commands.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var ctx = context.Background()

type producer interface {
	run(name, command string, number int64) error
}

type franzProducer struct{ *kgo.Client }

func (p *franzProducer) run(name, command string, number int64) (err error) {
	switch command {
	case "init":
		timeout, _ := time.ParseDuration(os.Args[3] + "ms")
		p.Client, err = kgo.NewClient(kgo.SeedBrokers(os.Args[2]), kgo.ClientID(name),
			kgo.TransactionalID(name), kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.RequestTimeoutOverhead(timeout), kgo.ProduceRequestTimeout(timeout),
			kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil)))
		if err == nil {
			_, _, err = p.ProducerID(ctx)
		}
		return err
	case "begin":
		return p.BeginTransaction()
	case "send":
		value := fmt.Append(nil, number)
		return p.ProduceSync(ctx, &kgo.Record{Topic: name, Partition: 0, Value: value},
			&kgo.Record{Topic: name, Partition: 1, Value: value}).FirstErr()
	case "offsets":
		return p.sendOffset(name, number)
	}
	return p.EndTransaction(ctx, command == "commit")
}

// GroupTransactSession sends offsets only as part of a commit, so this builds the two requests.
// The client still routes and retries them.
func (p *franzProducer) sendOffset(name string, offset int64) error {
	id, epoch, err := p.ProducerID(ctx)
	if err != nil {
		return err
	}
	added, err := (&kmsg.AddOffsetsToTxnRequest{
		TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Group: name,
	}).RequestWith(ctx, p)
	if err != nil {
		return err
	}
	if added.ErrorCode != 0 {
		return kerr.ErrorForCode(added.ErrorCode)
	}
	partitions := []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}
	sent, err := (&kmsg.TxnOffsetCommitRequest{
		TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Group: name, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: name, Partitions: partitions}},
	}).RequestWith(ctx, p)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode)
}

type saramaProducer struct{ sarama.SyncProducer }

func (p *saramaProducer) run(name, command string, number int64) (err error) {
	switch command {
	case "init":
		config := sarama.NewConfig()
		config.ClientID, config.Producer.Transaction.ID = name, name
		config.Net.MaxOpenRequests = 1
		config.Producer.Idempotent, config.Producer.Return.Successes = true, true
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Producer.Partitioner = sarama.NewManualPartitioner
		p.SyncProducer, err = sarama.NewSyncProducer(os.Args[2:3], config)
		return err
	case "begin":
		return p.BeginTxn()
	case "send":
		value := sarama.StringEncoder(fmt.Sprint(number))
		return p.SendMessages([]*sarama.ProducerMessage{
			{Topic: name, Partition: 0, Value: value}, {Topic: name, Partition: 1, Value: value}})
	case "offsets":
		return p.AddOffsetsToTxn(
			map[string][]*sarama.PartitionOffsetMetadata{name: {{Offset: number}}}, name)
	case "commit":
		return p.CommitTxn()
	}
	return p.AbortTxn()
}

func main() {
	sarama.Logger = log.Default()
	producers := map[string]producer{}
	for {
		var key, command string
		var number int64
		if _, err := fmt.Scanln(&key, &command, &number); err != nil {
			return
		}
		if command == "init" && os.Args[1] == "sarama" {
			producers[key] = &saramaProducer{}
		} else if command == "init" {
			producers[key] = &franzProducer{}
		}
		go func(p producer) {
			response := "ok"
			if err := p.run(strings.Split(key, "/")[0], command, number); err != nil {
				response = strings.ReplaceAll(err.Error(), "\n", " ")
			}
			fmt.Println(key, response)
		}(producers[key])
	}
}
