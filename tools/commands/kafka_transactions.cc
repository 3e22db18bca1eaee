// kafka-transactions: lists and describes transactions, and finds and aborts hanging ones.
#include <algorithm>
#include <iostream>
#include <map>
#include <set>

#include "protocol/client/by_topic.h"
#include "protocol/messages/describe_producers.h"
#include "protocol/messages/describe_transactions.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/list_transactions.h"
#include "protocol/messages/write_txn_markers.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/text_columns.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_transactions_tool {
namespace {

constexpr size_t kPartitionsAtOnce = 500;

ToolUsage usage() {
  return {"kafka-transactions",
          "Describes transactions and their producers, and finds and aborts hanging transactions.",
          {bootstrap_server_option(),
           command_config_option(),
           {"transactional-id", Argument::TEXT, "For describe: the transactional id."},
           {"transactionalId", Argument::TEXT,
            "For forceTerminateTransaction: the transactional id whose producer is fenced and "
            "whose transaction is aborted."},
           {"transactional-id-pattern", Argument::TEXT,
            "For list: only transactional ids that match this RE2 regular expression."},
           {"duration-filter", Argument::LONG,
            "For list: only transactions that have been open for longer than this, in ms."},
           {"topic", Argument::TEXT, "The topic. find-hanging needs this option or --broker-id."},
           {"partition", Argument::INTEGER, "The partition number."},
           {"broker-id", Argument::INTEGER,
            "Query this broker's replica instead of the leader. For find-hanging: search this "
            "broker's partitions."},
           {"max-transaction-timeout", Argument::INTEGER,
            "For find-hanging: the age in minutes above which a transaction may be hanging. "
            "Default: 15."},
           {"start-offset", Argument::LONG,
            "For abort: the transaction's first offset in the partition."},
           {"producer-id", Argument::LONG, "For abort without --start-offset: the producer id."},
           {"producer-epoch", Argument::INTEGER,
            "For abort without --start-offset: the producer epoch."},
           {"coordinator-epoch", Argument::INTEGER,
            "For abort without --start-offset: the coordinator epoch."}},
          {"list", "describe", "describe-producers", "find-hanging", "abort",
           "forceTerminateTransaction"},
          true};
}

template <class Response, class Request>
Result<Answer<Response>> ask(BlockingClient& client, BrokerId id, const Request& request) {
  return client.persist([&] { return client.call<Response>(client.broker(id), request); });
}

struct Listed {
  BrokerId coordinator;
  std::string id, state;
  ProducerId producer;
};

Result<std::vector<Listed>> listed_transactions(BlockingClient& client,
                                                const ListTransactionsRequest& request) {
  const auto metadata = client.await_metadata();
  if (!metadata) return metadata.error();
  std::vector<Listed> all;
  for (const auto& broker : metadata->message.brokers) {
    const auto answer = ask<ListTransactionsResponse>(client, broker.node_id, request);
    if (const Status done = outcome_of(answer, "Failed to list transactions"); !done)
      return done.error();
    for (const auto& each : answer->message.transaction_states)
      all.push_back({broker.node_id, std::string(each.transactional_id),
                     std::string(each.transaction_state), each.producer_id});
  }
  return all;
}

Status list(const Options& options, BlockingClient& client) {
  ListTransactionsRequest request;
  request.duration_filter = options.number("duration-filter").value_or(-1);
  const std::string pattern = options.text_or("transactional-id-pattern", "");
  if (!pattern.empty()) request.transactional_id_pattern = pattern;
  const Result<std::vector<Listed>> all = listed_transactions(client, request);
  if (!all) return all.error();
  std::vector<std::vector<std::string>> rows;
  for (const Listed& each : *all)
    rows.push_back({each.id, std::to_string(each.coordinator.value),
                    std::to_string(each.producer.value), each.state});
  std::cout << text_of_table({"TransactionalId", "Coordinator", "ProducerId", "TransactionState"},
                             rows);
  return {};
}

struct Described {
  BrokerId coordinator;
  DescribeTransactionsResponse::TransactionState state;  // its arrays are no longer valid
  std::string name;
  std::set<TopicPartition> partitions;
};

Result<Described> described_transaction(BlockingClient& client, const std::string& id) {
  const Result<std::vector<Listed>> all = listed_transactions(client, {});
  if (!all) return all.error();
  const auto found =
      std::find_if(all->begin(), all->end(), [&](const Listed& each) { return each.id == id; });
  if (found == all->end())
    return Error{
        ErrorCode::TRANSACTIONAL_ID_NOT_FOUND,
        "Failed to describe transaction state of transactional-id `" + id + "`: there is none"};
  std::string_view name = id;
  DescribeTransactionsRequest request;
  request.transactional_ids = {&name, 1};
  const auto answer = ask<DescribeTransactionsResponse>(client, found->coordinator, request);
  if (!answer) return answer.error();
  const auto& state = answer->message.transaction_states.front();
  if (const Status done =
          outcome_of(state.error_code, std::nullopt,
                     "Failed to describe transaction state of transactional-id `" + id + "`");
      !done)
    return done.error();
  Described described{found->coordinator, state, std::string(state.transaction_state), {}};
  for (const auto& topic : state.topics)
    for (const PartitionIndex partition : topic.partitions)
      described.partitions.insert({std::string(topic.topic), partition});
  described.state.transactional_id = described.state.transaction_state = {};
  described.state.topics = {};
  return described;
}

Status describe(const Options& options, BlockingClient& client) {
  const std::string id = *options.text("transactional-id");
  const Result<Described> described = described_transaction(client, id);
  if (!described) return described.error();
  std::string partitions;
  for (const TopicPartition& each : described->partitions)
    partitions += (partitions.empty() ? "" : ",") + each.str();
  const int64_t start = described->state.transaction_start_time_ms;
  std::cout << text_of_table(
      {"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
       "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs",
       "TopicPartitions"},
      {{std::to_string(described->coordinator.value), id,
        std::to_string(described->state.producer_id.value),
        std::to_string(described->state.producer_epoch.value), described->name,
        std::to_string(described->state.transaction_timeout_ms),
        start < 0 ? "None" : std::to_string(start),
        start < 0 ? "None" : std::to_string(client.wall_now().ms - start), partitions}});
  return {};
}

// A new producer epoch fences the producer, and makes the coordinator abort its transaction.
Status force_termination(const Options& options, BlockingClient& client) {
  const std::string id = *options.text("transactionalId");
  return client.persist([&]() -> Status {
    const Result<Described> described = described_transaction(client, id);
    if (!described) return described.error();
    InitProducerIdRequest request;
    request.transactional_id = id;
    request.transaction_timeout_ms = described->state.transaction_timeout_ms;
    const auto answer = ask<InitProducerIdResponse>(client, described->coordinator, request);
    return outcome_of(answer, "Failed to force terminate transactionalId `" + id + "`");
  });
}

struct Producer {
  ProducerId id;
  int32_t epoch = 0, coordinator_epoch = -1, last_sequence = -1;
  int64_t last_timestamp_ms = -1;
  Offset transaction_start;  // negative if no transaction is open
};
using Producers = std::map<TopicPartition, std::vector<Producer>>;

// Returns the producers of the partitions, which must be sorted. It queries the leaders, unless
// `replica` is given.
Result<Producers> producers_of(BlockingClient& client,
                               const std::vector<TopicPartition>& partitions,
                               std::optional<BrokerId> replica) {
  std::set<std::string> topics;
  for (const TopicPartition& each : partitions) topics.insert(each.topic);
  const auto metadata =
      client.await_metadata(std::vector<std::string>(topics.begin(), topics.end()));
  if (!metadata) return metadata.error();
  std::map<TopicPartition, BrokerId> leaders;
  for (const auto& topic : metadata->message.topics)
    for (const auto& partition : topic.partitions)
      leaders[{std::string(topic.name.value_or("")), partition.partition_index}] =
          partition.leader_id;
  std::map<BrokerId, std::vector<TopicPartition>> by_broker;
  for (const TopicPartition& each : partitions) {
    const auto leader = leaders.find(each);
    if (leader == leaders.end())
      return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "there is no partition " + each.str()};
    by_broker[replica.value_or(leader->second)].push_back(each);
  }
  Producers producers;
  using Topic = DescribeProducersRequest::TopicRequest;
  for (const auto& [broker, of_broker] : by_broker) {
    for (size_t from = 0; from < of_broker.size(); from += kPartitionsAtOnce) {
      const std::vector<TopicPartition> some(
          of_broker.begin() + static_cast<std::ptrdiff_t>(from),
          of_broker.begin() +
              static_cast<std::ptrdiff_t>(std::min(from + kPartitionsAtOnce, of_broker.size())));
      ByTopic<Topic, PartitionIndex> wanted(
          some, &Topic::name, &Topic::partition_indexes,
          [](const TopicPartition& each) { return each.partition; });
      DescribeProducersRequest request;
      request.topics = wanted.topics;
      const auto answer = ask<DescribeProducersResponse>(client, broker, request);
      if (!answer) return answer.error();
      for (const auto& topic : answer->message.topics) {
        for (const auto& partition : topic.partitions) {
          const TopicPartition named{std::string(topic.name), partition.partition_index};
          if (const Status done =
                  outcome_of(partition.error_code, partition.error_message,
                             "Failed to describe producers for partition " + named.str());
              !done)
            return done.error();
          std::vector<Producer>& found = producers[named];
          for (const auto& each : partition.active_producers)
            found.push_back({each.producer_id, each.producer_epoch, each.coordinator_epoch,
                             each.last_sequence, each.last_timestamp,
                             each.current_txn_start_offset});
        }
      }
    }
  }
  return producers;
}

std::optional<BrokerId> broker_in(const Options& options) {
  const auto id = options.number("broker-id");
  return id ? std::optional(BrokerId(static_cast<int32_t>(*id))) : std::nullopt;
}
TopicPartition partition_in(const Options& options) {
  return {*options.text("topic"),
          PartitionIndex(static_cast<int32_t>(*options.number("partition")))};
}

Status describe_producers(const Options& options, BlockingClient& client) {
  const TopicPartition partition = partition_in(options);
  const Result<Producers> producers = producers_of(client, {partition}, broker_in(options));
  if (!producers) return producers.error();
  std::vector<std::vector<std::string>> rows;
  for (const Producer& each : producers->at(partition))
    rows.push_back(
        {std::to_string(each.id.value), std::to_string(each.epoch),
         std::to_string(each.coordinator_epoch), std::to_string(each.last_sequence),
         std::to_string(each.last_timestamp_ms),
         each.transaction_start.value < 0 ? "None" : std::to_string(each.transaction_start.value)});
  std::cout << text_of_table({"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch",
                              "LastSequence", "LastTimestamp", "CurrentTransactionStartOffset"},
                             rows);
  return {};
}

// Returns the partitions of a topic, or those with a replica on a broker.
Result<std::vector<TopicPartition>> partitions_to_search(const Options& options,
                                                         BlockingClient& client) {
  if (options.has("partition")) return std::vector{partition_in(options)};
  const auto topic = options.text("topic");
  const auto metadata =
      client.await_metadata(topic ? std::optional(std::vector{*topic}) : std::nullopt);
  if (!metadata) return metadata.error();
  const std::optional<BrokerId> broker = broker_in(options);
  std::vector<TopicPartition> partitions;
  for (const auto& each : metadata->message.topics)
    for (const auto& partition : each.partitions)
      if (!broker || std::find(partition.replica_nodes.begin(), partition.replica_nodes.end(),
                               *broker) != partition.replica_nodes.end())
        partitions.push_back({std::string(each.name.value_or("")), partition.partition_index});
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

// A transaction hangs if its coordinator does not know that it includes this partition, because the
// coordinator will then never write a marker there.
Status find_hanging(const Options& options, BlockingClient& client) {
  const Result<std::vector<TopicPartition>> partitions = partitions_to_search(options, client);
  if (!partitions) return partitions.error();
  const Result<Producers> producers = producers_of(client, *partitions, broker_in(options));
  if (!producers) return producers.error();
  const int64_t now = client.wall_now().ms,
                limit = options.number("max-transaction-timeout").value_or(15) * 60000;
  const Result<std::vector<Listed>> listed = listed_transactions(client, {});
  if (!listed) return listed.error();
  std::map<ProducerId, std::set<TopicPartition>> expected;
  std::vector<std::vector<std::string>> rows;
  for (const auto& [partition, of_partition] : *producers) {
    for (const Producer& each : of_partition) {
      if (each.transaction_start.value < 0 || now - each.last_timestamp_ms <= limit) continue;
      if (!expected.contains(each.id)) {
        const auto found = std::find_if(listed->begin(), listed->end(), [&](const Listed& known) {
          return known.producer == each.id;
        });
        Result<Described> described = found == listed->end()
                                          ? Result<Described>(Described())
                                          : described_transaction(client, found->id);
        if (!described && described.code() != ErrorCode::TRANSACTIONAL_ID_NOT_FOUND)
          return described.error();
        expected[each.id] =
            described ? std::move(described->partitions) : std::set<TopicPartition>();
      }
      if (expected[each.id].contains(partition)) continue;
      rows.push_back({partition.topic, std::to_string(partition.partition.value),
                      std::to_string(each.id.value), std::to_string(each.epoch),
                      std::to_string(each.coordinator_epoch),
                      std::to_string(each.transaction_start.value),
                      std::to_string(each.last_timestamp_ms),
                      std::to_string((now - each.last_timestamp_ms) / 60000)});
    }
  }
  std::cout << text_of_table({"Topic", "Partition", "ProducerId", "ProducerEpoch",
                              "CoordinatorEpoch", "StartOffset", "LastTimestamp", "Duration(min)"},
                             rows);
  return {};
}

// The leader of a mirror acknowledges a marker without writing it.
Status check_aborted(BlockingClient& client, const TopicPartition& partition, Offset start) {
  const Result<Producers> producers = producers_of(client, {partition}, std::nullopt);
  if (!producers) return producers.error();
  if (!std::ranges::contains(producers->at(partition), start, &Producer::transaction_start))
    return {};
  return invalid_request("The transaction is still open on partition " + partition.str() +
                         ". If the topic is a mirror, end the transaction in the source cluster, "
                         "or run `quokka link failover`.");
}

Status abort(const Options& options, BlockingClient& client) {
  const TopicPartition partition = partition_in(options);
  Producer producer;
  if (const auto start = options.number("start-offset")) {
    const Result<Producers> producers = producers_of(client, {partition}, std::nullopt);
    if (!producers) return producers.error();
    const std::vector<Producer>& all = producers->at(partition);
    const auto found = std::find_if(all.begin(), all.end(), [&](const Producer& each) {
      return each.transaction_start.value == *start;
    });
    if (found == all.end())
      return invalid_request("Could not find any open transactions starting at offset " +
                             std::to_string(*start) + " on partition " + partition.str());
    producer = *found;
  } else {
    producer.id = ProducerId(*options.number("producer-id"));
    producer.epoch = static_cast<int32_t>(*options.number("producer-epoch"));
    producer.coordinator_epoch = static_cast<int32_t>(*options.number("coordinator-epoch"));
    // This form also serves brokers without DescribeProducers.
    if (const Result<Producers> producers = producers_of(client, {partition}, std::nullopt))
      for (const Producer& each : producers->at(partition))
        if (each.id == producer.id) producer.transaction_start = each.transaction_start;
  }
  const auto metadata = client.await_metadata(std::vector{partition.topic});
  if (!metadata) return metadata.error();
  BrokerId leader;
  for (const auto& topic : metadata->message.topics)
    for (const auto& each : topic.partitions)
      if (each.partition_index == partition.partition) leader = each.leader_id;
  PartitionIndex index = partition.partition;
  WriteTxnMarkersRequest::WritableTxnMarker::WritableTxnMarkerTopic topic{partition.topic,
                                                                          {&index, 1}};
  // The producer has no coordinator epoch if no marker was ever written for it. 0 is safe then,
  // because it never exceeds the real coordinator's epoch.
  WriteTxnMarkersRequest::WritableTxnMarker marker{
      producer.id,
      ProducerEpoch(static_cast<int16_t>(producer.epoch)),
      false,
      {&topic, 1},
      std::max(producer.coordinator_epoch, 0)};
  WriteTxnMarkersRequest request;
  request.markers = {&marker, 1};
  const auto answer = ask<WriteTxnMarkersResponse>(client, leader, request);
  if (!answer) return answer.error();
  Status written = outcome_of(
      answer->message.markers.front().topics.front().partitions.front().error_code, std::nullopt,
      "Failed to abort the transaction of producer " + std::to_string(producer.id.value) +
          " on partition " + partition.str());
  if (!written || producer.transaction_start.value < 0) return written;
  return check_aborted(client, partition, producer.transaction_start);
}

struct Command {
  std::string_view name;
  Status (*run)(const Options&, BlockingClient&);
  std::optional<std::string> (*mistake_in)(const Options&);
};
constexpr Command kCommands[] = {
    {"list", list, no_mistake},
    {"describe", describe,
     [](const Options& options) {
       return options.has("transactional-id")
                  ? std::nullopt
                  : std::optional<std::string>("argument --transactional-id is required");
     }},
    {"forceTerminateTransaction", force_termination,
     [](const Options& options) {
       return options.has("transactionalId")
                  ? std::nullopt
                  : std::optional<std::string>("argument --transactionalId is required");
     }},
    {"describe-producers", describe_producers,
     [](const Options& options) {
       return options.has("topic") && options.has("partition")
                  ? std::nullopt
                  : std::optional<std::string>("arguments --topic and --partition are required");
     }},
    {"find-hanging", find_hanging,
     [](const Options& options) -> std::optional<std::string> {
       if (options.has("partition") && !options.has("topic"))
         return "The --partition argument requires --topic to be provided";
       if (options.has("topic") || options.has("broker-id")) return std::nullopt;
       return "The `find-hanging` command requires either --topic or --broker-id to limit the "
              "scope of the search";
     }},
    {"abort", abort,
     [](const Options& options) -> std::optional<std::string> {
       if (!options.has("topic") || !options.has("partition"))
         return "arguments --topic and --partition are required";
       if (options.has("start-offset") ||
           (options.has("producer-id") && options.has("producer-epoch") &&
            options.has("coordinator-epoch")))
         return std::nullopt;
       return "The transaction to abort must be identified either with --start-offset (for brokers "
              "on 3.0 or above) or with --producer-id, "
              "--producer-epoch, and --coordinator-epoch (for older brokers)";
     }},
};

}  // namespace
}  // namespace kafka_transactions_tool

int kafka_transactions(const std::vector<std::string>& given) {
  namespace tool = kafka_transactions_tool;
  std::vector<std::string> arguments = given;
  const std::string word = take_command(arguments, tool::usage());
  const tool::Command* command =
      std::find_if(std::begin(tool::kCommands), std::end(tool::kCommands),
                   [&](const tool::Command& each) { return each.name == word; });
  const bool wants_help =
      arguments.empty() || arguments.front() == "--help" || arguments.front() == "--version";
  if (command == std::end(tool::kCommands)) {
    if (!wants_help)
      return refuse_usage(tool::usage(),
                          "A command is missing: list, describe, describe-producers, find-hanging, "
                          "abort or forceTerminateTransaction");
    command = std::begin(tool::kCommands);
  }
  return run_client_tool({tool::usage(), command->mistake_in, command->run}, arguments);
}

}  // namespace quokka
