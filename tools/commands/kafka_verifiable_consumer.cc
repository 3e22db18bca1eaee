// kafka-verifiable-consumer: consumes as a member of a group and prints events, for programs that
// test clusters.
#include <unistd.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <map>
#include <set>

#include "protocol/base/text_encoding.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/event_line.h"
#include "tools/cli/interruption.h"
#include "tools/cli/old_zookeeper.h"
#include "tools/cli/options.h"
#include "tools/cli/tool_properties.h"
#include "tools/client/consumer_output.h"
#include "tools/client/consumer_properties.h"
#include "tools/client/group_membership.h"
#include "tools/client/group_offsets.h"
#include "tools/client/record_consumer.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_verifiable_consumer_tool {
namespace {

ToolUsage usage() {
  return {
      "kafka-verifiable-consumer",
      "Consumes a topic, and prints a line of JSON for each rebalance, set of consumed records and "
      "offset commit.",
      {bootstrap_server_option(),
       {"broker-list", Argument::TEXT, "DEPRECATED: use --bootstrap-server."},
       {"topic", Argument::TEXT, "REQUIRED: The topic to consume from."},
       {"group-id", Argument::TEXT, "REQUIRED: The consumer group."},
       {"group-instance-id", Argument::TEXT,
        "The group.instance.id, which makes the consumer a static member."},
       {"group-protocol", Argument::TEXT,
        "The group protocol. Only classic, the default, is supported."},
       {"group-remote-assignor", Argument::TEXT, "Accepted for compatibility, and ignored."},
       {"max-messages", Argument::INTEGER,
        "The number of records to consume. Default: -1, until the tool is stopped."},
       {"session-timeout", Argument::INTEGER, "The session timeout in ms. Default: 30000."},
       {"verbose", Argument::NONE, "Print each record."},
       {"enable-autocommit", Argument::NONE,
        "Commit offsets periodically instead of after each set of records."},
       {"reset-policy", Argument::TEXT,
        "Where to start without a committed offset: earliest (default), latest or none."},
       {"assignment-strategy", Argument::TEXT,
        "org.apache.kafka.clients.consumer.RangeAssignor (default) or CooperativeStickyAssignor."},
       {"command-config", Argument::TEXT,
        "Properties file with consumer configs. Command-line options override it.",
        "consumer.config"}},
      {},
      true};
}

std::optional<std::string> mistake_in(const Options& options) {
  for (const char* needed : {"topic", "group-id"})
    if (options.text_or(needed, "").empty())
      return "Missing required argument \"[" + std::string(needed) + "]\"";
  if (!options.has("bootstrap-server") && !options.has("broker-list"))
    return "Missing required argument \"[bootstrap-server]\"";
  const std::string protocol = options.text_or("group-protocol", "classic");
  if (protocol != "classic" && protocol != "CLASSIC")
    return "--group-protocol " + protocol + ": only classic is built in";
  return std::nullopt;
}

boost::json::object json_of(const TopicPartition& partition) {
  return {{"topic", partition.topic}, {"partition", partition.partition.value}};
}
boost::json::value json_of(const std::optional<Bytes>& text) {
  if (!text) return nullptr;
  return boost::json::string(
      readable_utf8({reinterpret_cast<const char*>(text->data()), text->size()}));
}

class VerifiableConsumer {
 public:
  VerifiableConsumer(const Options& options, BlockingClient& client,
                     const ConsumerSettings& reading, const GroupMembershipSettings& membership)
      : group_(membership.group),
        is_verbose_(options.has("verbose")),
        commits_(!membership.auto_commit),
        client_(client),
        consumer_(client, reading, warn),
        output_(STDOUT_FILENO, [this](Duration blocked_for) { member_.keep_alive(blocked_for); }),
        member_(client, membership,
                {[this] { return output_.written(consumer_.positions()); },
                 [this](const auto& partitions) {
                   consumer_.read_only(partitions);
                   partitions_.clear();
                   for (const auto& [partition, position] : partitions)
                     partitions_.insert(partition);
                 }},
                warn) {
    member_.subscribe({*options.text("topic")});
  }

  Status run(int64_t count) {
    print("startup_complete");
    Status status;
    while (status && interrupted == 0 && consumed_ < count) {
      status = member_.poll(kInterruptDelay);
      print_changes();
      if (status) status = output_.flush();
      if (status && !member_.must_rejoin()) status = read(count);
    }
    const Status left = member_.leave(status.ok());
    print_changes();
    print("shutdown_complete");
    const Status written = output_.flush();
    return !status ? status : !left ? left : written;
  }

 private:
  struct Range {
    int64_t count = 0;
    Offset first, last;
  };

  void print(const char* event, const boost::json::object& fields = {}) {
    output_.text() += event_line(client_.wall_now(), event, fields);
  }

  // Every rebalance changes the generation, even if the assignment stays the same.
  void print_changes() {
    const int32_t generation = member_.is_member() ? member_.committer().generation : -1;
    if (generation == told_generation_) return;
    if (told_generation_ >= 0) print_partitions("partitions_revoked", told_);
    if (generation >= 0) print_partitions("partitions_assigned", partitions_);
    told_generation_ = generation;
    told_ = partitions_;
  }
  void print_partitions(const char* event, const std::set<TopicPartition>& partitions) {
    boost::json::array all;
    for (const TopicPartition& each : partitions) all.push_back(json_of(each));
    print(event, {{"partitions", std::move(all)}});
  }

  Status read(int64_t count) {
    std::map<TopicPartition, Range> ranges;
    const int64_t before = consumed_;
    Status written;
    const Status polled = consumer_.poll(
        kInterruptDelay, [&](const TopicPartition& partition, const FetchedRecord& fetched) {
          Range& range = ranges[partition];
          if (range.count++ == 0) range.first = fetched.record.offset;
          range.last = fetched.record.offset;
          if (is_verbose_) print_record(partition, fetched.record);
          if (output_.is_full()) written = output_.flush();
          return ++consumed_ < count && written && interrupted == 0 && !member_.must_rejoin();
        });
    if (!written) return written;
    if (!polled || ranges.empty()) return polled;
    boost::json::array summaries;
    OffsetsByPartition offsets;
    for (const auto& [partition, range] : ranges) {
      boost::json::object summary = json_of(partition);
      summary["count"] = range.count;
      summary["minOffset"] = range.first.value;
      summary["maxOffset"] = range.last.value;
      summaries.push_back(std::move(summary));
      offsets[partition] = Offset(range.last.value + 1);
    }
    print("records_consumed",
          {{"count", consumed_ - before}, {"partitions", std::move(summaries)}});
    // Without record_data events, this event is the only report of the records.
    if (!is_verbose_)
      for (const auto& [partition, range] : ranges) output_.end_record(partition, range.first);
    written = output_.flush();
    if (!written || !commits_ || output_.unwritten_records() > 0) return written;
    commit(offsets);
    return output_.flush();
  }

  void print_record(const TopicPartition& partition, const RecordView& record) {
    print("record_data", {{"key", json_of(record.key)},
                          {"value", json_of(record.value)},
                          {"topic", partition.topic},
                          {"partition", partition.partition.value},
                          {"offset", record.offset.value}});
    output_.end_record(partition, record.offset);
  }

  // A failed commit is only reported. If the member must rejoin, its heartbeats detect that too.
  void commit(const OffsetsByPartition& offsets) {
    const Status committed = commit_offsets(client_, group_, offsets, member_.committer());
    boost::json::array all;
    for (const auto& [partition, offset] : offsets) {
      boost::json::object each = json_of(partition);
      each["offset"] = offset.value;
      all.push_back(std::move(each));
    }
    boost::json::object event{{"offsets", std::move(all)}};
    if (!committed) event["error"] = committed.error().message;
    event["success"] = committed.ok();
    print("offsets_committed", event);
  }

  const std::string group_;
  const bool is_verbose_, commits_;
  BlockingClient& client_;
  RecordConsumer consumer_;
  std::set<TopicPartition> partitions_, told_;  // the current and the last reported assignment
  int32_t told_generation_ = -1;                // -1 unless the last event was an assignment
  ConsumerOutput output_;
  GroupMembership member_;
  int64_t consumed_ = 0;
};

Status run(const Options& options) {
  Result<Properties> properties = client_properties_of(options, "command-config", "");
  if (!properties) return properties.error();
  (*properties)["auto.offset.reset"] = options.text_or("reset-policy", "earliest");
  (*properties)["session.timeout.ms"] = options.text_or("session-timeout", "30000");
  (*properties)["enable.auto.commit"] = options.has("enable-autocommit") ? "true" : "false";
  (*properties)["partition.assignment.strategy"] = options.text_or("assignment-strategy", "range");
  if (const auto instance = options.text("group-instance-id"))
    (*properties)["group.instance.id"] = *instance;
  const Result<ConsumerSettings> reading = consumer_settings(*properties);
  if (!reading) return reading.error();
  const Result<GroupMembershipSettings> membership =
      membership_settings(*options.text("group-id"), *properties);
  if (!membership) return membership.error();
  const Result<std::string> servers = servers_of(options);
  if (!servers) return servers.error();
  Result<BlockingClientSettings> cluster =
      client_settings(*servers, *properties, "verifiable-consumer");
  if (!cluster) return cluster.error();
  catch_interruptions();
  BlockingClient client(*std::move(cluster), warn);
  const int64_t count = options.number("max-messages").value_or(-1);
  return VerifiableConsumer(options, client, *reading, *membership)
      .run(count < 0 ? INT64_MAX : count);
}

}  // namespace
}  // namespace kafka_verifiable_consumer_tool

int kafka_verifiable_consumer(const std::vector<std::string>& arguments) {
  namespace tool = kafka_verifiable_consumer_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  return exit_code_after(exit_code_of(tool::run(options)));
}

}  // namespace quokka
