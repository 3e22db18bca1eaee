// kafka-verifiable-producer: produces the values 0, 1, 2 ... and prints the result of each, for
// programs that test clusters.
#include <algorithm>
#include <boost/json/object.hpp>
#include <iostream>

#include "protocol/base/java_real.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/event_line.h"
#include "tools/cli/interruption.h"
#include "tools/cli/old_zookeeper.h"
#include "tools/cli/options.h"
#include "tools/cli/tool_properties.h"
#include "tools/client/producer_properties.h"
#include "tools/client/record_producer.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_verifiable_producer_tool {
namespace {

constexpr int64_t kRecordsAtOnce = 1000;  // records between two polls of the network
constexpr const char* kBufferBytes = "1048576";

ToolUsage usage() {
  return {
      "kafka-verifiable-producer",
      "Produces increasing integers to a topic, and prints a line of JSON for each acknowledgement "
      "or error.",
      {bootstrap_server_option(),
       {"broker-list", Argument::TEXT, "DEPRECATED: use --bootstrap-server."},
       {"topic", Argument::TEXT, "REQUIRED: The topic to produce to."},
       {"max-messages", Argument::INTEGER,
        "The number of records to produce. Default: -1, until the tool is stopped."},
       {"throughput", Argument::INTEGER,
        "The maximum number of records per second. Default: -1, no limit."},
       {"acks", Argument::INTEGER,
        "The acknowledgements to wait for: -1 (default) for all in-sync replicas, 1 for the "
        "leader, 0 for none."},
       {"command-config", Argument::TEXT,
        "Properties file with producer configs. Unless it sets retries, no record is sent twice.",
        "producer.config"},
       {"message-create-time", Argument::LONG,
        "The timestamp of the first record, in ms since 1970. Later timestamps advance with the "
        "clock."},
       {"value-prefix", Argument::INTEGER, "A number to put before each value, followed by a dot."},
       {"repeating-keys", Argument::INTEGER,
        "Give records the keys 0, 1 and so on, and start again at 0 on reaching this number."}},
      {},
      true};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("topic")) return "Missing required argument \"[topic]\"";
  if (!options.has("bootstrap-server") && !options.has("broker-list"))
    return "Missing required argument \"[bootstrap-server]\"";
  if (const auto acks = options.number("acks"); acks && (*acks < -1 || *acks > 1))
    return "--acks must be -1, 0 or 1";
  if (const auto keys = options.number("repeating-keys"); keys && *keys < 1)
    return "--repeating-keys must be at least 1";
  return std::nullopt;
}

// Keys and values are computed from a record's number, so they need not be kept until the
// acknowledgement.
class VerifiableProducer {
 public:
  VerifiableProducer(const Options& options, BlockingClient& client,
                     const ProducerSettings& settings)
      : topic_(*options.text("topic")),
        throughput_(options.number("throughput").value_or(-1)),
        prefix_(options.has("value-prefix") ? *options.text("value-prefix") + "." : ""),
        keys_(options.number("repeating-keys").value_or(0)),
        created_ms_(options.number("message-create-time").value_or(-1)),
        client_(client),
        producer_(
            client, topic_, settings, [this](const ProducedBatch& batch) { on_done(batch); },
            warn) {}

  Status run(int64_t count) {
    if (const Status opened = producer_.open(client_.settings().api_timeout); !opened)
      return opened;
    const MonoTime begin = client_.now();
    const WallTime started = client_.wall_now();
    print_event(started, "startup_complete");
    for (; sent_ < count && interrupted == 0; ++sent_) {
      const std::string key = std::to_string(keys_ > 0 ? sent_ % keys_ : 0),
                        value = value_of(sent_);
      const WallTime now = client_.wall_now();
      const Status added =
          producer_.add(created_ms_ >= 0 ? created_ms_ + now.ms - started.ms : now.ms,
                        keys_ > 0 ? std::optional(bytes_of(key)) : std::nullopt, bytes_of(value));
      if (!added) return added;
      pace(begin);
    }
    producer_.flush();
    print_event(client_.wall_now(), "shutdown_complete");
    const double seconds = std::max(1e-3, static_cast<double>((client_.now() - begin).us) / 1e6);
    // The numbers are formatted as in Java, for scripts that do not parse JSON.
    std::cout << R"({"timestamp":)" << client_.wall_now().ms << R"(,"name":"tool_data","sent":)"
              << sent_ << R"(,"acked":)" << acked_ << R"(,"target_throughput":)" << throughput_
              << R"(,"avg_throughput":)" << java_real(static_cast<double>(acked_) / seconds)
              << "}\n"
              << std::flush;
    if (acked_ < sent_)
      return invalid_request(std::to_string(sent_ - acked_) + " messages were not acknowledged");
    return {};
  }

 private:
  std::string value_of(int64_t number) const { return prefix_ + std::to_string(number); }

  // Sends the pending records, and waits until the next record is due.
  void pace(MonoTime begin) {
    if (throughput_ <= 0) {
      if (sent_ % kRecordsAtOnce == 0) producer_.work({}), std::cout << std::flush;
      return;
    }
    const MonoTime due = begin + Duration::micros((sent_ + 1) * 1'000'000 / throughput_);
    for (MonoTime now = client_.now(); now < due && interrupted == 0; now = client_.now()) {
      producer_.work(std::min(due - now, kInterruptDelay));
      std::cout << std::flush;
    }
  }

  void on_done(const ProducedBatch& batch) {
    Result<Offset> offset = batch.base_offset;
    for (const ProducedRecord& record : batch.records) {
      print_result(record, batch.partition, offset);
      if (offset && offset->value >= 0) *offset = offset->next();
    }
  }

  void print_result(const ProducedRecord& record, PartitionIndex partition,
                    const Result<Offset>& offset) {
    boost::json::object event{{"key", nullptr}, {"value", value_of(record.number)}};
    if (keys_ > 0) event["key"] = std::to_string(record.number % keys_);
    if (offset) {
      ++acked_;
      event["offset"] = offset->value;
      event["topic"] = topic_;
      event["partition"] = partition.value;
      return print_event(client_.wall_now(), "producer_send_success", event);
    }
    event["topic"] = topic_;
    event["exception"] = name(offset.code());
    event["message"] = offset.error().message;
    print_event(client_.wall_now(), "producer_send_error", event);
  }

  const std::string topic_;
  const int64_t throughput_;
  const std::string prefix_;
  const int64_t keys_;        // the number of distinct keys; 0 if records have no key
  const int64_t created_ms_;  // --message-create-time; if negative, the current time is used
  BlockingClient& client_;
  RecordProducer producer_;
  int64_t sent_ = 0, acked_ = 0;
};

Status run(const Options& options) {
  Result<Properties> properties = client_properties_of(options, "command-config", "");
  if (!properties) return properties.error();
  properties->try_emplace("acks", options.text_or("acks", "-1"));
  properties->try_emplace("retries", "0");
  properties->try_emplace("buffer.memory", kBufferBytes);
  const Result<ProducerSettings> settings = pipelined_producer_settings(*properties);
  if (!settings) return settings.error();
  const Result<std::string> servers = servers_of(options);
  if (!servers) return servers.error();
  Result<BlockingClientSettings> cluster =
      client_settings(*servers, *properties, "verifiable-producer");
  if (!cluster) return cluster.error();
  catch_interruptions();
  BlockingClient client(*std::move(cluster), warn);
  const int64_t count = options.number("max-messages").value_or(-1);
  return VerifiableProducer(options, client, *settings).run(count < 0 ? INT64_MAX : count);
}

}  // namespace
}  // namespace kafka_verifiable_producer_tool

int kafka_verifiable_producer(const std::vector<std::string>& arguments) {
  namespace tool = kafka_verifiable_producer_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  return exit_code_after(exit_code_of(tool::run(options)));
}

}  // namespace quokka
