// kafka-console-consumer: prints the records of topics.
#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "protocol/base/text_parts.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/console_options.h"
#include "tools/cli/interruption.h"
#include "tools/cli/options.h"
#include "tools/cli/record_formatter.h"
#include "tools/cli/tool_properties.h"
#include "tools/cli/topic_filter.h"
#include "tools/client/consumer_output.h"
#include "tools/client/consumer_properties.h"
#include "tools/client/group_membership.h"
#include "tools/client/record_consumer.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_console_consumer_tool {
namespace {

constexpr Duration kTopicsAge = Duration::seconds(30);
constexpr int64_t kMillisMax = INT64_MAX / 4000;  // what the clock's microseconds have room for

ToolUsage usage() {
  return with_formatter_options(
         {"kafka-console-consumer",
          "Consumes records from topics and prints them to standard output.",
          {{"topic", Argument::TEXT, "The topic to consume."},
           {"include", Argument::TEXT, "A regular expression that selects the topics to consume."},
           {"whitelist", Argument::TEXT, "DEPRECATED: use --include."},
           {"partition", Argument::INTEGER, "The partition to consume. It starts at the latest offset unless --offset is given."},
           {"offset", Argument::TEXT, "The offset to start at: a number, earliest or latest."},
           {"bootstrap-server", Argument::TEXT, "REQUIRED: The brokers to connect to, as a comma-separated list of host:port."},
           {"from-beginning", Argument::NONE, "Start at the earliest offset instead of the latest."},
           {"max-messages", Argument::INTEGER, "The number of records to consume before exiting."},
           {"timeout-ms", Argument::LONG, "Exit when no record arrives for this long."},
           {"isolation-level", Argument::TEXT, "read_uncommitted (default), or read_committed, which skips the records of aborted transactions."},
           {"skip-message-on-error", Argument::NONE, "Skip a record that cannot be formatted instead of exiting."},
           {"command-property", Argument::TEXTS, "A consumer config, as key=value. May be repeated.", "consumer-property"},
           {"command-config", Argument::TEXT, "Properties file with consumer configs.", "consumer.config"},
           {"group", Argument::TEXT,
            "The consumer group. Its members share the partitions and resume at the committed offsets. Without a group, the tool reads all partitions."},
           {"enable-systest-events", Argument::NONE, "Print shutdown_complete at the end."},
           {"zookeeper", Argument::TEXT, "Rejected: consumers read from brokers. Use --bootstrap-server."}}});
}

std::optional<std::string> mistake_in(const Options& options) {
  if (options.has("zookeeper")) return "--zookeeper is not supported: name brokers with --bootstrap-server";
  const bool pattern = options.has("include") || options.has("whitelist");
  if (options.has("topic") == pattern) {
    return std::string("Exactly one of --include/--topic is required. ") +
           (options.has("whitelist") ? "--whitelist is DEPRECATED use --include instead; ignored if --include specified." : "");
  }
  if (options.has("partition")) {
    if (!options.has("topic")) return "The topic is required when partition is specified.";
    if (options.has("from-beginning") && options.has("offset")) return "Options from-beginning and offset cannot be specified together.";
    if (options.has("group")) return "Options group and partition cannot be specified together.";
  } else if (options.has("offset")) {
    return "The partition is required when offset is specified.";
  }
  if (!options.has("bootstrap-server")) return "Missing required argument \"[bootstrap-server]\"";
  return std::nullopt;
}

// Where the partition named by --partition begins; `offset` is set for a number. Without --offset that is the end, whatever the properties say.
Result<StartAt> begin_of(const Options& options, std::optional<Offset>& offset) {
  const std::string word = options.text_or("offset", options.has("from-beginning") ? "earliest" : "latest");
  std::string lower = word;
  std::ranges::transform(lower, lower.begin(), [](char c) { return static_cast<char>(c >= 'A' && c <= 'Z' ? c | 0x20 : c); });
  if (lower == "earliest") return StartAt::EARLIEST;
  if (lower == "latest") return StartAt::LATEST;
  const auto number = number_in(word);
  if (!number || *number < 0) {
    return invalid_config("The provided offset value '" + word + "' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.");
  }
  offset = Offset(*number);
  return StartAt::LATEST;
}

// The properties and what options say instead.
Result<Properties> consumer_properties(const Options& options) {
  auto properties = client_properties_of(options, "command-config", "command-property");
  if (!properties.ok()) return properties.error();
  if (const auto isolation = options.text("isolation-level")) (*properties)["isolation.level"] = *isolation;
  if (!options.has("from-beginning")) return properties;
  const std::string& reset = properties->try_emplace("auto.offset.reset", "earliest").first->second;
  if (reset != "earliest") {
    return invalid_config("Can't simultaneously specify --from-beginning and 'auto.offset.reset=" + reset + "', please remove one option");
  }
  return properties;
}

// The group of --group and of the properties, which must be the same one where both name one; nullopt: none is named, or one partition is read.
Result<std::optional<GroupMembershipSettings>> group_settings(const Options& options, const Properties& properties) {
  const auto group = group_id_of(options, properties);
  if (!group.ok()) return group.error();
  if (group->empty() || options.has("partition")) return std::optional<GroupMembershipSettings>();
  auto settings = membership_settings(*group, properties);
  if (!settings.ok()) return settings.error();
  return std::optional(std::move(*settings));
}

// Which topics are read, when they are not named one by one.
struct Include {
  TopicFilter filter;
  bool exclude_internal = true;
};

class ConsoleConsumer {
 public:
  // `member`: nullptr without a group.
  ConsoleConsumer(const Options& options, RecordFormatter formatter, BlockingClient& client, RecordConsumer& consumer, GroupMembership* member,
                  ConsumerOutput& output)
      : limit_(options.number("max-messages").value_or(-1)),
        timeout_ms_(options.number("timeout-ms").value_or(-1)),
        skips_errors_(options.has("skip-message-on-error")),
        formatter_(std::move(formatter)),
        client_(client),
        consumer_(consumer),
        member_(member),
        output_(output) {}

  // The records that were written. After a failure, it also counts those that could not be written.
  int64_t count(const Status& outcome) const { return count_ - (outcome.ok() ? static_cast<int64_t>(output_.unwritten_records()) : 0); }

  Status run(const std::optional<Include>& include) {
    MonoTime give_up = end_of_patience(), look_again = client_.now();
    while (interrupted == 0 && !has_all()) {
      if (include && client_.now() >= look_again) {
        if (Status status = subscribe(*include); !status.ok()) return status;
        look_again = client_.now() + kTopicsAge;
      }
      const int64_t before = count_;
      Status failure;
      const Duration wait = std::clamp(give_up - client_.now(), Duration{}, kInterruptDelay);
      if (Status joined = member_ != nullptr ? member_->poll(wait) : Status(); !joined.ok()) return joined;
      const Status status = consumer_.poll(wait, [&](const TopicPartition& partition, const FetchedRecord& record) {
        failure = on_record(partition, record);
        return failure.ok() && interrupted == 0 && !has_all() && (member_ == nullptr || !member_->must_rejoin());
      });
      if (Status written = output_.flush(); !written.ok()) return written;
      if (!failure.ok()) return failure;
      if (!status.ok()) return status;
      if (count_ > before) give_up = end_of_patience();
      if (client_.now() >= give_up) {
        std::cerr << "No message came within --timeout-ms " << timeout_ms_ << ".\n";
        // A cluster that was not there is not an empty topic.
        return member_ != nullptr && !member_->reached().ok() ? member_->reached() : consumer_.reached();
      }
    }
    return {};
  }

 private:
  MonoTime end_of_patience() const { return timeout_ms_ < 0 ? MonoTime{INT64_MAX} : client_.now() + Duration::millis(std::min(timeout_ms_, kMillisMax)); }
  bool has_all() const { return limit_ != -1 && count_ >= limit_; }

  Status subscribe(const Include& include) {
    const auto metadata = client_.persist([this] { return client_.metadata(std::nullopt, false); });
    if (!metadata.ok()) return metadata.error();
    Result<std::set<std::string>> topics = include.filter.topics_in(metadata->message, include.exclude_internal);
    if (!topics.ok()) return topics.error();
    if (member_ != nullptr) {
      member_->subscribe(*std::move(topics));
    } else {
      for (const std::string& topic : *topics) consumer_.subscribe(topic);
    }
    return {};
  }

  Status on_record(const TopicPartition& partition, const FetchedRecord& record) {
    ++count_;
    const size_t before = output_.text().size();
    if (Status status = formatter_.format({partition.topic, partition.partition, record.timestamp_type, record.record}, output_.text()); !status.ok()) {
      output_.text().resize(before);
      const std::string what = partition.str() + " offset " + std::to_string(record.record.offset.value) + ": " + status.error().message;
      if (!skips_errors_) {
        output_.end_record(partition, record.record.offset);  // The last flush must not commit it.
        return Error{status.code(), what};
      }
      std::cerr << "ERROR Error processing message, skipping this message: " << what << "\n";
    }
    output_.end_record(partition, record.record.offset);
    return output_.is_full() ? output_.flush() : Status();
  }

  const int64_t limit_;
  const int64_t timeout_ms_;
  const bool skips_errors_;
  RecordFormatter formatter_;
  BlockingClient& client_;
  RecordConsumer& consumer_;
  GroupMembership* const member_;
  ConsumerOutput& output_;
  int64_t count_ = 0;
};

Result<std::optional<Include>> include_of(const Options& options, const Properties& properties) {
  if (options.has("topic")) return std::optional<Include>();
  auto filter = TopicFilter::of_regex(options.text("include").value_or(options.text_or("whitelist", "")));
  if (!filter.ok()) return filter.error();
  Include include{std::move(*filter)};
  set_flag(properties, "exclude.internal.topics", include.exclude_internal);
  return std::optional(std::move(include));
}

// What the command line and the files it names ask for.
struct Plan {
  ConsumerSettings settings;
  StartAt begin = StartAt::LATEST;  // of the partition that --partition names
  std::optional<Offset> offset;     // the same, as a number
  RecordFormatter formatter;
  std::optional<Include> include;
  BlockingClientSettings cluster;
  std::optional<GroupMembershipSettings> group;
};

Result<Plan> plan_of(const Options& options) {
  const auto properties = consumer_properties(options);
  if (!properties.ok()) return properties.error();
  std::optional<Offset> offset;
  const auto begin = begin_of(options, offset);
  if (!begin.ok()) return begin.error();
  const auto settings = consumer_settings(*properties);
  if (!settings.ok()) return settings.error();
  auto group = group_settings(options, *properties);
  if (!group.ok()) return group.error();
  auto formatter = formatter_of(options);
  if (!formatter.ok()) return formatter.error();
  auto include = include_of(options, *properties);
  if (!include.ok()) return include.error();
  auto cluster = client_settings(*options.text("bootstrap-server"), *properties, "console-consumer");
  if (!cluster.ok()) return cluster.error();
  return Plan{*settings, *begin, offset, std::move(*formatter), std::move(*include), std::move(*cluster), std::move(*group)};
}

int run(const std::vector<std::string>& arguments) {
  Options options;
  if (const auto code = take_options(usage(), arguments, mistake_in, options)) return *code;
  auto plan = plan_of(options);
  if (!plan.ok()) return refuse(plan.error());
  catch_interruptions();
  BlockingClient client(std::move(plan->cluster), warn);
  RecordConsumer consumer(client, plan->settings, warn);
  std::optional<GroupMembership> member;
  ConsumerOutput output(STDOUT_FILENO, [&member](Duration blocked_for) {
    if (member) member->keep_alive(blocked_for);
  });
  if (plan->group) {
    member.emplace(client, *plan->group,
                   GroupMembership::Reader{[&] { return output.written(consumer.positions()); }, [&consumer](const auto& partitions) { consumer.read_only(partitions); }}, warn);
    if (options.has("topic")) member->subscribe({*options.text("topic")});
  } else if (const auto partition = options.number("partition")) {
    consumer.assign({*options.text("topic"), PartitionIndex(static_cast<int32_t>(*partition))}, plan->begin, plan->offset);
  } else if (options.has("topic")) {
    consumer.subscribe(*options.text("topic"));
  }
  ConsoleConsumer console(options, std::move(plan->formatter), client, consumer, member ? &*member : nullptr, output);
  Status status = console.run(plan->include);
  if (member) {
    const Status left = member->leave(status.ok());  // only what was written out is committed
    if (status.ok()) status = left;
  }
  const int code = status.ok() ? 0 : refuse(status.error());
  std::cerr << "Processed a total of " << console.count(status) << " messages\n";
  if (options.has("enable-systest-events")) std::cout << "shutdown_complete\n" << std::flush;
  return exit_code_after(code);
}

}  // namespace
}  // namespace kafka_console_consumer_tool

int kafka_console_consumer(const std::vector<std::string>& arguments) { return kafka_console_consumer_tool::run(arguments); }

}  // namespace quokka
