// Sends requests to the brokers of a link's source, as an ordinary Kafka client.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/link/source_cluster.h"
#include "protocol/base/async.h"
#include "protocol/client/typed_call.h"
#include "protocol/messages/api_versions.h"

namespace quokka::links {

inline constexpr int16_t kFetchWithEpochsVersion = 12, kFetchWithIdsVersion = 13;
inline constexpr const char* kThrottledProblem =
    "The source throttles the link. Raise the consumer_byte_rate quota of its user or client id "
    "there.";
// It is that of a default Java consumer.
inline constexpr Duration kFetchTimeout = Duration::seconds(30);

// Returns the highest version that both the link and that broker have. Fails with
// UNSUPPORTED_VERSION and the name of the API.
Result<int16_t> common_version(const ApiVersionsResponse& offered, ApiKey api);

enum class OffsetKind { log_start, high_watermark, last_stable, log_end };
using ListedOffsets = std::map<TopicPartition, Result<Offset>>;
using LeaderEpochsByPartition = std::map<TopicPartition, LeaderEpoch>;

// It belongs to one loop, and must outlive its coroutines. Each error message is a sentence for the
// operator. It never retries.
class SourceClient {
 public:
  struct Wanted {
    std::optional<std::vector<std::string>> topics{};  // nullopt: all
    bool has_operations = false;
  };

  // An empty source_cluster_id of the link accepts any cluster.
  SourceClient(NodeContext& context, Loop& loop, const Link& link,
               Duration timeout = Duration::seconds(15));

  // True if the link still has the address and the security configs of this client.
  bool serves(const Link& link) const;

  // Asks one broker after another, each a second after the last, until one responds. It must have
  // succeeded once before any other method is called. Fails with kSourceReplaced if the address
  // leads to another cluster.
  Async<Result<SourceCluster>> describe(Wanted wanted);
  Async<Result<SourceCluster>> describe_topics(std::vector<std::string> topics);
  Async<Result<SourceCluster>> describe_brokers() { return describe_topics({}); }
  // Asks all brokers, because one that is cut off from its cluster may name former leaders.
  Async<Result<SourceCluster>> describe_everywhere(std::vector<std::string> topics);

  // Every partition gets a result. For log_start, `since_ms` skips the older records.
  Async<ListedOffsets> list_offsets(HostPort leader, LeaderEpochsByPartition partitions,
                                    OffsetKind kind, int64_t since_ms = -2);
  // The same for partitions of `cluster` with any leaders.
  Async<ListedOffsets> list_offsets(const SourceCluster& cluster,
                                    const std::vector<TopicPartition>& partitions, OffsetKind kind);

  // Waits while the broker throttles this client, and returns the version for the next request.
  Async<Result<int16_t>> prepare(HostPort broker, ApiKey api);
  // An error in `version` is passed on.
  template <class Response, class Request>
  Async<Result<Answer<Response>>> send(HostPort broker, const Request& request,
                                       Result<int16_t> version) {
    if (!version) co_return version.error();
    Awaited<Result<Answer<Response>>> responded(loop());
    quokka::send<Response>(*peer_at(broker).connection, request, *version, responded.callback());
    Result<Answer<Response>> response = co_await responded;
    if (!response) co_return unreachable(response.error());
    peer_at(broker).throttled_until =
        loop().now() + throttle_of(response->message.throttle_time_ms);
    co_return std::move(response);
  }
  // Both, for a request that is the same in all versions.
  template <class Response, class Request>
  Async<Result<Answer<Response>>> call(HostPort broker, const Request& request) {
    const Result<int16_t> version = co_await prepare(broker, Request::kApiKey);
    co_return co_await send<Response>(broker, request, version);
  }

  // The broker that has last described the cluster.
  const HostPort& responsive_broker() const { return responsive_; }
  // Returns a connection for requests that wait. It must not outlive this client.
  std::unique_ptr<ClientConnection> open_connection(const HostPort& broker, Duration timeout);
  static Duration throttle_of(int32_t millis) {
    return Duration::millis(std::clamp(millis, 0, 30'000));
  }
  static Error unreachable(const Error& cause);

  Loop& loop() const { return scope_.loop(); }

 private:
  struct SourcePeer {
    std::unique_ptr<ClientConnection> connection;
    std::optional<Answer<ApiVersionsResponse>> versions;
    MonoTime throttled_until;
  };

  std::vector<HostPort> brokers_to_ask();
  Async<Result<SourceCluster>> ask(HostPort broker, const Wanted& wanted);
  SourcePeer& peer_at(const HostPort& broker);

  NodeContext& context_;
  Link settings_;  // without mirrors
  const Duration timeout_;
  std::shared_ptr<Streams> streams_;
  std::vector<HostPort> known_brokers_;
  HostPort responsive_;
  size_t searches_ = 0;
  std::map<std::string, SourcePeer> peers_;  // by address
  Scope scope_;
};

}  // namespace quokka::links
