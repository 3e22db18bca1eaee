// Behaves like a faulty application: it repeats an expensive step as fast as a broker allows.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/messages/api_versions.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/metadata.h"
#include "tools/bench/load.h"
#include "tools/bench/load_run.h"
#include "tools/client/frame_connection.h"

namespace quokka {
namespace {

constexpr int16_t kStormMetadataVersion = 7;

class RequestStorm {
 public:
  RequestStorm(const LoadSettings& settings, bool reconnects)
      : run_(settings),
        server_(settings.client.servers.front()),
        reconnects_(reconnects),
        connections_(static_cast<size_t>(settings.connections)) {}

  Result<LoadResult> measure(Result<std::vector<uint8_t>> frame) {
    if (!frame) return frame.error();
    frame_ = *std::move(frame);
    if (const auto reached = run_.loop().connect(server_); !reached) return reached.error();
    if (const Status begun = run_.begin(); !begun) return begun.error();
    for (size_t index = 0; index < connections_.size(); ++index) connect(index);
    while (!run_.is_over(run_.loop().now())) {
      if (const Status waited = run_.wait(); !waited) return waited.error();
      // A connection must not be destroyed by its own callback.
      for (const size_t index : std::exchange(finished_, {})) connect(index);
    }
    return run_.finish();
  }

 private:
  void connect(size_t index) {
    connections_[index].reset();
    const MonoTime began = run_.loop().now();
    run_.loop().start_connect(server_, [this, index, began](Result<std::unique_ptr<Stream>> got) {
      if (!got) return run_.fail(got.error());
      connections_[index] = std::make_unique<FrameConnection>(
          *std::move(got), [this, index](Bytes, MonoTime since) { on_response(index, since); },
          [this, index](const Error& error) { on_lost(index, error); });
      for (int32_t i = 0; i < run_.settings().in_flight; ++i)
        connections_[index]->send_borrowed(frame_, began);
      connections_[index]->flush();
    });
  }

  void on_response(size_t index, MonoTime began) {
    const MonoTime now = run_.loop().now();
    run_.count_request();
    run_.count_latency(now - began);
    if (!reconnects_)
      connections_[index]->send_borrowed(frame_, now);
    else if (connections_[index]->unanswered() == 0)
      finished_.push_back(index);
    has_response_ = true;
  }

  // An overloaded broker may close connections. One that never responds is misconfigured.
  void on_lost(size_t index, const Error& error) {
    if (!has_response_) return run_.fail(error);
    if (!std::ranges::contains(finished_, index)) finished_.push_back(index);
  }

  LoadRun run_;
  const HostPort server_;
  const bool reconnects_;
  std::vector<uint8_t> frame_;
  std::vector<std::unique_ptr<FrameConnection>> connections_;
  std::vector<size_t> finished_;
  bool has_response_ = false;
};

}  // namespace

Result<LoadResult> metadata_storm(const LoadSettings& settings) {
  MetadataRequest request;
  request.topics.reset();
  return RequestStorm(settings, /*reconnects=*/false)
      .measure(frame_of(request, kStormMetadataVersion, settings.client.client_id));
}

Result<LoadResult> listing_storm(const LoadSettings& settings) {
  return RequestStorm(settings, /*reconnects=*/false)
      .measure(frame_of(ListGroupsRequest(), 0, settings.client.client_id));
}

Result<LoadResult> reconnect_storm(const LoadSettings& settings) {
  return RequestStorm(settings, /*reconnects=*/true)
      .measure(frame_of(ApiVersionsRequest(), 0, settings.client.client_id));
}

}  // namespace quokka
