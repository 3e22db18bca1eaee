// Opens many connections at once, as after a restart of all clients.
#include <algorithm>
#include <memory>
#include <vector>

#include "protocol/messages/api_versions.h"
#include "tools/bench/load.h"
#include "tools/bench/load_run.h"
#include "tools/client/frame_connection.h"

namespace quokka {
namespace {

class Storm {
 public:
  explicit Storm(const LoadSettings& settings) : run_(settings) {}

  Result<LoadResult> measure() {
    Result<std::vector<uint8_t>> frame =
        frame_of(ApiVersionsRequest(), 0, run_.settings().client.client_id);
    if (!frame) return frame.error();
    frame_ = std::move(*frame);
    // Unreachable brokers are left out.
    Status tried;
    for (const HostPort& server : run_.settings().client.servers) {
      const auto connected = run_.loop().connect(server);
      if (connected) servers_.push_back(server);
      if (!connected) tried = connected.error();
    }
    if (servers_.empty()) return tried.error();
    if (const Status begun = run_.begin(); !begun) return begun.error();
    for (int32_t i = 0; i < std::min(run_.settings().in_flight, run_.settings().connections); ++i)
      start();
    while (answered_ < run_.settings().connections)
      if (const Status waited = run_.wait(); !waited) return waited.error();
    return run_.finish();
  }

 private:
  void start() {
    const MonoTime began = run_.loop().now();
    const HostPort& server = servers_[static_cast<size_t>(started_++) % servers_.size()];
    run_.loop().start_connect(server, [this, began](Result<std::unique_ptr<Stream>> stream) {
      if (!stream) return run_.fail(stream.error());
      connections_.push_back(std::make_unique<FrameConnection>(
          std::move(*stream), [this](Bytes, MonoTime since) { on_answer(since); },
          [this](const Error& error) { run_.fail(error); }));
      connections_.back()->send_borrowed(frame_, began);
      connections_.back()->flush();
    });
  }

  void on_answer(MonoTime began) {
    run_.count_request();
    run_.count_latency(run_.loop().now() - began);
    ++answered_;
    if (started_ < run_.settings().connections) start();
  }

  LoadRun run_;
  std::vector<uint8_t> frame_;
  std::vector<HostPort> servers_;
  int32_t started_ = 0, answered_ = 0;
  std::vector<std::unique_ptr<FrameConnection>> connections_;  // all stay open until the end
};

}  // namespace

Result<LoadResult> connection_load(const LoadSettings& settings) {
  return Storm(settings).measure();
}

}  // namespace quokka
