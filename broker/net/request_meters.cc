#include "broker/net/request_meters.h"

#include <algorithm>

#include "protocol/messages/api_table.h"

namespace quokka {
namespace {
constexpr int16_t kFetch = 1;
}

struct RequestMeters::Meters {
  Meter& requests;
  Timing& queue;
  Timing& local;
  Timing& remote;
  Timing& response_queue;
  Timing& send;
  Timing& total;
  Timing& bytes;
};

RequestMeters::RequestMeters(Registry& registry)
    : registry_(registry), throttled_(registry.meter("kafka_network_RequestMetrics", "ThrottledRequestsPerSec")) {
  // Boards and alerts select these series, so they exist before the first request.
  for (const ApiKey key : {ApiKey::PRODUCE, ApiKey::FETCH, ApiKey::METADATA}) meters(static_cast<size_t>(key), name(key));
  meters(kKeysMax, "FetchConsumer");
  meters(kKeysMax + 1, "FetchFollower");
}
RequestMeters::~RequestMeters() = default;

RequestMeters::Meters& RequestMeters::meters(size_t index, std::string_view request) {
  std::unique_ptr<Meters>& slot = by_key_[index];
  if (!slot) {
    const std::string family = "kafka_network_RequestMetrics";
    Labels labels{{"request", std::string(request)}};
    // A part takes 4 KiB, so only the frequent requests get one for each loop.
    const bool is_frequent = request == "Produce" || request.starts_with("Fetch");
    auto timing = [&](const char* name) -> Timing& {
      Timing& shared = registry_.timing(family, name, labels);
      return is_frequent ? shared.add_part() : shared;
    };
    slot.reset(new Meters{registry_.meter(family, "RequestsPerSec", labels), timing("RequestQueueTimeMs"), timing("LocalTimeMs"),
                          timing("RemoteTimeMs"), timing("ResponseQueueTimeMs"), timing("ResponseSendTimeMs"), timing("TotalTimeMs"),
                          timing("RequestBytes")});
  }
  return *slot;
}

void RequestMeters::record(Meters& meters, const RequestTimes& times, size_t request_bytes) {
  auto between = [](MonoTime from, MonoTime to) { return std::max(to - from, Duration{0}); };
  meters.requests.mark();
  meters.queue.record(between(times.arrived, times.delivered));
  // An answer given inside the handler ends the local part.
  MonoTime local_end = std::min(times.handled, times.answered);
  meters.local.record(between(times.delivered, local_end));
  meters.remote.record(between(local_end, times.answered));
  meters.response_queue.record(between(times.answered, times.dequeued));
  meters.send.record(between(times.dequeued, times.sent));
  meters.total.record(between(times.arrived, times.sent));
  meters.bytes.record(static_cast<double>(request_bytes));
}

void RequestMeters::on_sent(int16_t api_key, bool follower, const RequestTimes& times, size_t request_bytes) {
  if (api_key < 0 || static_cast<size_t>(api_key) >= kKeysMax) return;
  const ApiEntry* api = api_entry(api_key);
  if (api == nullptr) return;
  record(meters(static_cast<size_t>(api_key), api->name), times, request_bytes);
  if (api_key == kFetch) record(meters(kKeysMax + (follower ? 1 : 0), follower ? "FetchFollower" : "FetchConsumer"), times, request_bytes);
}

}  // namespace quokka
