// kafka-replica-verification: compares the replicas of topics batch by batch, up to the high
// watermark.
#include <algorithm>
#include <iostream>
#include <map>
#include <vector>

#include "protocol/client/by_topic.h"
#include "protocol/messages/fetch.h"
#include "protocol/records/record_batch.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/interruption.h"
#include "tools/cli/local_time.h"
#include "tools/cli/topic_filter.h"
#include "tools/client/listed_offsets.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_replica_verification_tool {
namespace {

// With this replica id, followers serve a fetch too, and not only the leader.
constexpr BrokerId kDebuggingConsumer(-2);
constexpr int16_t kFetchVersionMax = 12;  // later versions need topic ids
constexpr int32_t kResponseBytesMax = 50 << 20;

ToolUsage usage() {
  return {
      "kafka-replica-verification",
      "Verifies that all replicas of the selected topics have the same records. Replicas of a "
      "compacted topic differ until compaction has run on all of them.",
      {{"broker-list", Argument::TEXT,
        "REQUIRED: The brokers to connect to, as a comma-separated list of host:port."},
       {"bootstrap-server", Argument::TEXT, "The same as --broker-list."},
       command_config_option(),
       {"topics-include", Argument::TEXT,
        "A regular expression that selects the topics. Default: all topics."},
       {"topic-white-list", Argument::TEXT, "DEPRECATED: use --topics-include."},
       {"time", Argument::LONG,
        "Start at this timestamp, in ms since 1970. -1 (default) starts at the latest offset, and "
        "-2 at the earliest."},
       {"once", Argument::NONE,
        "Exit when all records have been compared. Starts at the earliest offset unless --time is "
        "given."},
       {"report-interval-ms", Argument::LONG,
        "The interval at which the maximum lag is printed. Default: 30000."},
       {"fetch-size", Argument::INTEGER,
        "The maximum bytes per partition in a fetch response. Default: 1048576."},
       {"max-wait-ms", Argument::INTEGER,
        "How long a broker waits for new records before it responds to a fetch. Default: 1000."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  for (const char* option : {"fetch-size", "report-interval-ms"})
    if (const auto number = options.number(option); number && *number < 1)
      return "--" + std::string(option) + " must be at least 1";
  if (const auto wait = options.number("max-wait-ms"); wait && *wait < 0)
    return "--max-wait-ms must not be negative";
  return std::nullopt;
}

using Topic = FetchRequest::FetchTopic;
using Fetched = FetchResponse::FetchableTopicResponse::PartitionData;

class Verification {
 public:
  Verification(const Options& options, BlockingClient& client)
      : client_(client),
        partition_bytes_(static_cast<int32_t>(options.number("fetch-size").value_or(1 << 20))),
        wait_(Duration::millis(options.number("max-wait-ms").value_or(1000))) {}

  // Finds the replicas and the offsets at which the comparison starts.
  Status open(const TopicFilter& filter, int64_t time) {
    const auto metadata = client_.await_metadata(std::nullopt);
    if (!metadata) return metadata.error();
    const Result<std::set<std::string>> topics = filter.topics_in(metadata->message, false);
    if (!topics) return topics.error();
    std::set<BrokerId> live, absent;
    for (const auto& broker : metadata->message.brokers) live.insert(broker.node_id);
    std::vector<TopicPartition> names;
    for (const auto& topic : metadata->message.topics) {
      const std::string topic_name(topic.name.value_or(""));
      if (!topics->contains(topic_name)) continue;
      for (const auto& partition : topic.partitions) {
        names.push_back({topic_name, partition.partition_index});
        size_t& compared = partitions_[names.back()].replicas;
        for (const BrokerId replica : partition.replica_nodes) {
          if (live.contains(replica)) {
            by_broker_[replica].push_back(names.back());
            ++compared;
          } else if (absent.insert(replica).second) {
            warn("broker " + std::to_string(replica.value) +
                 " is not running, so its replicas are not compared");
          }
        }
      }
    }
    if (names.empty())
      return invalid_request(
          "No topics found. --topics-include leaves out all of them, or there is none.");
    std::sort(names.begin(), names.end());
    for (auto& [broker, of_broker] : by_broker_) std::sort(of_broker.begin(), of_broker.end());
    return move_to(names, time);
  }

  // Fetches from every broker once, and compares.
  Status compare() {
    std::map<BrokerId, Result<Answer<FetchResponse>>> answers;
    size_t unanswered = 0;
    for (const auto& [broker, names] : by_broker_) {
      const Status started =
          fetch(broker, names,
                [&answers, &unanswered, id = broker](Result<Answer<FetchResponse>> answer) {
                  answers.emplace(id, std::move(answer));
                  --unanswered;
                });
      if (started)
        ++unanswered;
      else
        answers.emplace(broker, started.error());
    }
    client_.wait([&] { return unanswered == 0; });

    std::map<TopicPartition, std::map<BrokerId, const Fetched*>> fetched;
    std::vector<TopicPartition> out_of_range;
    Status problem;
    for (const auto& [broker, answer] : answers) {
      if (!answer) problem = answer.error();
      if (!answer) continue;
      for (const auto& topic : answer->message.responses) {
        for (const auto& partition : topic.partitions) {
          const TopicPartition name{std::string(topic.topic), partition.partition_index};
          if (partition.error_code == ErrorCode::NONE)
            fetched[name][broker] = &partition;
          else
            problem = Error{partition.error_code,
                            name.str() + " on broker " + std::to_string(broker.value) + ": " +
                                std::string(quokka::name(partition.error_code))};
          if (partition.error_code == ErrorCode::OFFSET_OUT_OF_RANGE) out_of_range.push_back(name);
        }
      }
    }
    worst_ = {};
    for (auto& [name, partition] : partitions_)
      if (const Status same = compare(name, partition, fetched[name]); !same) return same;
    return problem ? problem : on_problem(problem.error(), std::move(out_of_range));
  }

  bool is_complete() const { return worst_.lag == 0; }
  bool has_differences() const { return has_differences_; }
  void print_lag() const {
    print("max lag is " + std::to_string(worst_.lag) + " for partition " + worst_.partition.str() +
          " at offset " + std::to_string(worst_.offset.value) + " among " +
          std::to_string(partitions_.size()) + " partitions");
  }
  void print(const std::string& text) const {
    std::cout << local_time_with_millis(client_.wall_now(), ',') << ": " << text << "\n"
              << std::flush;
  }

 private:
  struct Partition {
    size_t replicas = 0;
    Offset next;  // all replicas are equal before this offset
  };
  struct Lag {
    int64_t lag = -1;
    TopicPartition partition;
    Offset offset;
  };

  // Advances to the offsets for this timestamp, or to the log end if no record is that recent. It
  // never moves back.
  Status move_to(const std::vector<TopicPartition>& names, int64_t time) {
    const Result<ListedOffsets> offsets = listed_offsets(client_, names, time);
    if (!offsets) return offsets.error();
    std::vector<TopicPartition> without;
    for (const auto& [name, offset] : *offsets) {
      if (!offset) return offset.error();
      if (offset->value < 0) without.push_back(name);
      partitions_[name].next = std::max(partitions_[name].next, *offset);
    }
    return without.empty() || time == kLatestTimestamp ? Status()
                                                       : move_to(without, kLatestTimestamp);
  }

  Status fetch(BrokerId id, const std::vector<TopicPartition>& names,
               Function<void(Result<Answer<FetchResponse>>)> on_answer) {
    const Result<BlockingConnection*> broker = client_.broker(id);
    if (!broker) return broker.error();
    const ByTopic<Topic, Topic::FetchPartition> wanted(
        names, &Topic::topic, &Topic::partitions, [this](const TopicPartition& name) {
          Topic::FetchPartition partition;
          partition.partition = name.partition;
          partition.fetch_offset = partitions_.at(name).next;
          partition.partition_max_bytes = partition_bytes_;
          return partition;
        });
    FetchRequest request;
    request.replica_id = kDebuggingConsumer;
    request.max_wait_ms = static_cast<int32_t>(wait_.to_millis());
    request.min_bytes = 1;
    request.max_bytes = kResponseBytesMax;
    request.topics = wanted.topics;
    const Result<int16_t> version = (*broker)->version_of(ApiKey::FETCH, 4, kFetchVersionMax);
    if (!version) return version.error();
    (*broker)->start<FetchResponse>(request, *version, client_.settings().request_timeout + wait_,
                                    std::move(on_answer));
    return {};
  }

  // Fails if the replicas have batches with different offsets at the same position, because nothing
  // after that can be compared.
  Status compare(const TopicPartition& name, Partition& partition,
                 const std::map<BrokerId, const Fetched*>& fetched) {
    std::vector<std::pair<BrokerId, BatchCursor>> cursors;
    Offset high_watermark;
    for (const auto& [broker, from] : fetched) {
      high_watermark = std::max(high_watermark, from->high_watermark);
      cursors.emplace_back(broker, BatchCursor(from->records.bytes.value_or(Bytes())));
    }
    for (bool is_everywhere = !fetched.empty() && fetched.size() == partition.replicas;
         is_everywhere;) {
      std::optional<BatchView> first;
      for (auto& [broker, cursor] : cursors) {
        const std::optional<BatchView> batch = cursor.next();
        is_everywhere =
            is_everywhere && batch && batch->last_offset() < fetched.at(broker)->high_watermark;
        if (!is_everywhere) break;
        if (!first) first = batch;
        const std::string where = "partition " + name.str(),
                          one = "replica " + std::to_string(cursors.front().first.value) + "'s ",
                          other = "replica " + std::to_string(broker.value) + "'s ";
        if (first->last_offset() != batch->last_offset()) {
          print(where + ": " + one + "offset " + std::to_string(first->last_offset().value) +
                " doesn't match " + other + "offset " + std::to_string(batch->last_offset().value));
          return invalid_request("the replicas of " + name.str() + " differ");
        }
        if (first->crc() == batch->crc()) continue;
        has_differences_ = true;
        print(where + " has unmatched checksum at offset " +
              std::to_string(batch->last_offset().value) + "; " + one + "checksum " +
              std::to_string(first->crc()) + "; " + other + "checksum " +
              std::to_string(batch->crc()));
      }
      if (is_everywhere) partition.next = first->next_offset();
    }
    // If any replica did not respond, the partition counts as lagging, whatever the others
    // returned.
    const int64_t lag = std::max<int64_t>(high_watermark.value - partition.next.value,
                                          fetched.size() == partition.replicas ? 0 : 1);
    if (lag > worst_.lag) worst_ = {lag, name, partition.next};
    return {};
  }

  // Retriable errors are retried, because brokers may return and leaders may change. Deleted
  // records are skipped.
  Status on_problem(const Error& problem, std::vector<TopicPartition> out_of_range) {
    if (!is_retriable(problem.code) && out_of_range.empty()) return problem;
    if (problem.message != last_problem_) warn(problem.message + "; trying again");
    last_problem_ = problem.message;
    client_.pause(client_.settings().retry_backoff);
    std::sort(out_of_range.begin(), out_of_range.end());
    out_of_range.erase(std::unique(out_of_range.begin(), out_of_range.end()), out_of_range.end());
    return out_of_range.empty() ? Status() : move_to(out_of_range, kEarliestTimestamp);
  }

  BlockingClient& client_;
  const int32_t partition_bytes_;
  const Duration wait_;
  std::map<BrokerId, std::vector<TopicPartition>> by_broker_;
  std::map<TopicPartition, Partition> partitions_;
  Lag worst_;
  bool has_differences_ = false;
  std::string last_problem_;
};

Status run(const Options& options, BlockingClient& client) {
  const Result<TopicFilter> filter = TopicFilter::of_list(
      options.text("topics-include").value_or(options.text_or("topic-white-list", ".*")));
  if (!filter) return filter.error();
  const bool is_once = options.has("once");
  const Duration interval = Duration::millis(options.number("report-interval-ms").value_or(30000));
  Verification verification(options, client);
  if (const Status opened = verification.open(
          *filter,
          options.number("time").value_or(is_once ? kEarliestTimestamp : kLatestTimestamp));
      !opened)
    return opened;
  verification.print("verification process is started");
  catch_interruptions();
  for (MonoTime reported = client.now(); interrupted == 0;) {
    if (const Status compared = verification.compare(); !compared) return compared;
    const bool is_last = is_once && verification.is_complete();
    if (!is_last && client.now() < reported + interval) continue;
    verification.print_lag();
    reported = client.now();
    if (is_last) break;
  }
  return verification.has_differences() ? invalid_request("replicas differ") : Status();
}

}  // namespace
}  // namespace kafka_replica_verification_tool

int kafka_replica_verification(const std::vector<std::string>& arguments) {
  namespace tool = kafka_replica_verification_tool;
  return exit_code_after(run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments));
}

}  // namespace quokka
