// Appends batches of dead letters with acks=all.
#pragma once

#include <memory>
#include <vector>

#include "broker/metrics/traffic.h"
#include "broker/peers/broker_client.h"
#include "broker/replica/append_queue.h"
#include "broker/replica/replica_table.h"

namespace quokka {

// Appends directly if this broker leads the partition, and sends a Produce request otherwise. It
// does not retry. TopicDeadLetterWriter owns it and calls it on its loop.
class DeadLetterProducer {
 public:
  // They must outlive the producer.
  struct Ports {
    Loop& loop;
    Streams& streams;
    const ViewHolder& view;
    ReplicaTable& replicas;
    Traffic& traffic;
  };
  static constexpr Duration kTimeout = Duration::seconds(10);

  DeadLetterProducer(BrokerId self, LinkSettings link, Ports ports)
      : self_(self),
        ports_(ports),
        client_(ports.loop, ports.streams, ports.view, std::move(link)) {}

  // As in Kafka, the partition is the source partition modulo the topic's number of partitions.
  // `done` runs on the loop, possibly before this returns. A blocked disk delays it.
  void produce(TopicId topic_id, PartitionIndex source, std::vector<uint8_t> batch,
               Function<void(Status)> done);

 private:
  using Reached = Function<void(ErrorCode)>;

  void append_here(const TopicPartition& target, TopicId topic_id, std::vector<uint8_t> batch,
                   Reached reached);
  void send_to_leader(const TopicPartition& target, std::vector<uint8_t> batch, Reached reached);

  const BrokerId self_;
  const Ports ports_;
  BrokerClient client_;
  std::shared_ptr<AppendQueue> append_queue_;
  DecompressionScratch scratch_;
};

}  // namespace quokka
