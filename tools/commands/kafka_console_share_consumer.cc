// kafka-console-share-consumer: prints the records that a share group assigns to it.
#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "tools/cli/client_settings.h"
#include "tools/cli/console_options.h"
#include "tools/cli/interruption.h"
#include "tools/client/consumer_output.h"
#include "tools/client/share_consumer.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_console_share_consumer_tool {
namespace {

using share_client::Acknowledgement;
using share_client::Delivery;

constexpr const char* kDefaultName = "console-share-consumer";  // of the group and the client

ToolUsage usage() {
  return with_formatter_options(
      {"kafka-console-share-consumer",
       "Consumes records from a topic as a member of a share group, and prints them to standard "
       "output.",
       {bootstrap_server_option(),
        {"topic", Argument::TEXT, "REQUIRED: The topic to consume."},
        {"group", Argument::TEXT,
         "The share group. Default: console-share-consumer. A new group starts at the latest "
         "offset, unless its config share.auto.offset.reset is set."},
        {"max-messages", Argument::INTEGER, "The number of records to consume before exiting."},
        {"timeout-ms", Argument::INTEGER, "Exit when no record arrives for this long."},
        {"release", Argument::NONE,
         "Release each record instead of accepting it, so that it is delivered again."},
        {"reject", Argument::NONE,
         "Reject each record instead of accepting it. It is not delivered again."},
        {"reject-message-on-error", Argument::NONE,
         "Reject a record that cannot be formatted instead of exiting."},
        {"command-property", Argument::TEXTS, "A consumer config, as key=value. May be repeated.",
         "consumer-property"},
        {"command-config", Argument::TEXT, "Properties file with consumer configs.",
         "consumer-config"},
        {"enable-systest-events", Argument::NONE, "Print shutdown_complete at the end."}}});
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("topic")) return "--topic is a required argument";
  if (!options.has("bootstrap-server")) return "Missing required argument \"[bootstrap-server]\"";
  if (options.has("reject") && options.has("release"))
    return "At most one of --reject and --release may be specified.";
  return std::nullopt;
}

// Acknowledges a record only after standard output has taken it. The consumer releases the others
// when it closes.
class Console {
 public:
  Console(const Options& options, RecordFormatter formatter, BlockingClient& client,
          share_client::Consumer& consumer)
      : topic_(*options.text("topic")),
        limit_(options.number("max-messages").value_or(-1)),
        timeout_ms_(options.number("timeout-ms").value_or(-1)),
        type_(options.has("reject")    ? Acknowledgement::reject
              : options.has("release") ? Acknowledgement::release
                                       : Acknowledgement::accept),
        rejects_errors_(options.has("reject-message-on-error")),
        formatter_(std::move(formatter)),
        client_(client),
        consumer_(consumer),
        output_(STDOUT_FILENO, [&consumer](Duration) { consumer.keep_alive(); }) {}

  Status run() {
    MonoTime deadline = next_deadline();
    while (wants_more()) {
      const int64_t before = count_;
      Status failure;
      const Status polled = consumer_.poll(
          std::clamp(deadline - client_.now(), Duration{}, kInterruptDelay),
          [&](const Delivery& delivery, const FetchedRecord& record) {
            failure = on_record(delivery, record);
            return failure.ok() && wants_more();
          },
          limit_ == -1 ? std::nullopt : std::optional(limit_ - count_));
      for (const Status& status : {flush(), failure, polled})
        if (!status) return status;
      if (count_ > before) {
        deadline = next_deadline();
      } else if (client_.now() >= deadline) {
        std::cerr << "No message came within --timeout-ms " << timeout_ms_ << ".\n";
        return consumer_.reached();
      }
    }
    return {};
  }

  int64_t count() const { return count_ - static_cast<int64_t>(buffered_.size()); }

 private:
  bool wants_more() const { return interrupted == 0 && (limit_ == -1 || count_ < limit_); }
  MonoTime next_deadline() const {
    return timeout_ms_ < 0 ? MonoTime{INT64_MAX} : client_.now() + Duration::millis(timeout_ms_);
  }

  Status on_record(const Delivery& delivery, const FetchedRecord& fetched) {
    const size_t before = output_.text().size();
    const Status formatted = formatter_.format(
        {topic_, delivery.partition.index, fetched.timestamp_type, fetched.record, delivery.count},
        output_.text());
    const TopicPartition partition{topic_, delivery.partition.index};
    if (!formatted) {
      output_.text().resize(before);
      const std::string cause = partition.str() + " offset " +
                                std::to_string(delivery.offset.value) + ": " +
                                formatted.error().message;
      if (!rejects_errors_) return Error{formatted.code(), cause};
      std::cerr << "ERROR Error processing message, rejecting this message: " << cause << "\n";
      consumer_.acknowledge(delivery, Acknowledgement::reject);
      ++count_;
      return {};
    }
    ++count_;
    output_.end_record(partition, delivery.offset);
    buffered_.push_back(delivery);
    return output_.is_full() ? flush() : Status();
  }

  Status flush() {
    Status flushed = output_.flush();
    const auto written = buffered_.end() - static_cast<std::ptrdiff_t>(output_.unwritten_records());
    for (auto each = buffered_.begin(); each != written; ++each)
      consumer_.acknowledge(*each, type_);
    buffered_.erase(buffered_.begin(), written);
    return flushed;
  }

  const std::string topic_;
  const int64_t limit_, timeout_ms_;
  const Acknowledgement type_;
  const bool rejects_errors_;
  const RecordFormatter formatter_;
  BlockingClient& client_;
  share_client::Consumer& consumer_;
  ConsumerOutput output_;
  std::vector<Delivery> buffered_;  // the records in output_ that are not written yet
  int64_t count_ = 0;
};

}  // namespace
}  // namespace kafka_console_share_consumer_tool

int kafka_console_share_consumer(const std::vector<std::string>& arguments) {
  namespace tool = kafka_console_share_consumer_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  const auto properties = client_properties_of(options, "command-config", "command-property");
  if (!properties) return refuse(properties.error());
  const Result<std::string> group = group_id_of(options, *properties);
  if (!group) return refuse(group.error());
  auto config = share_client::ConsumerConfig::of(group->empty() ? tool::kDefaultName : *group,
                                                 *options.text("topic"), *properties);
  if (!config) return refuse(config.error());
  Result<RecordFormatter> formatter = formatter_of(options);
  if (!formatter) return refuse(formatter.error());
  auto cluster =
      client_settings(*options.text("bootstrap-server"), *properties, tool::kDefaultName);
  if (!cluster) return refuse(cluster.error());

  catch_interruptions();
  BlockingClient client(*std::move(cluster), warn);
  share_client::Consumer consumer(client, *std::move(config), warn);
  tool::Console console(options, *std::move(formatter), client, consumer);
  int code = 0;
  for (const Status& status : {console.run(), consumer.close()})
    if (!status) code = refuse(status.error());
  std::cerr << "Processed a total of " << console.count() << " messages\n";
  if (options.has("enable-systest-events")) std::cout << "shutdown_complete\n" << std::flush;
  return exit_code_after(code);
}

}  // namespace quokka
