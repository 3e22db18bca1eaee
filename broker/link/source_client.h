// Sends requests to the brokers of a link's source, as an ordinary Kafka client.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/link/source_cluster.h"
#include "protocol/client/typed_call.h"

namespace quokka::links {

// The versions that a link sends. Every Kafka from 2.8 to 4.4 has them.
inline constexpr int16_t kMetadataVersion = 10, kFetchVersion = 12, kListOffsetsVersion = 5,
                         kDescribeConfigsVersion = 2, kListGroupsVersion = 4,
                         kOffsetFetchVersion = 7, kDescribeAclsVersion = 2;

enum class OffsetKind { log_start, high_watermark, last_stable, log_end };
using ListedOffsets = std::map<TopicPartition, Result<Offset>>;
using LeaderEpochsByPartition = std::map<TopicPartition, LeaderEpoch>;

// It belongs to one loop. Callbacks run there once, never within the call, and not at all after the
// client is destroyed. Each error message is a sentence for the operator. It never retries.
class SourceClient {
 public:
  using Described = Function<void(Result<SourceCluster>)>;
  struct Wanted {
    std::optional<std::vector<std::string>> topics{};  // nullopt: all
    bool has_operations = false;
  };

  // An empty source_cluster_id of the link accepts any cluster.
  SourceClient(NodeContext& context, Loop& loop, const Link& link);

  // True if the link still has the address and the security configs of this client.
  bool serves(const Link& link) const;

  // Asks one broker after another, each a second after the last, until one responds. It must have
  // succeeded once before any other method is called. Fails with kSourceReplaced if the address
  // leads to another cluster.
  void describe(Wanted wanted, Described done);
  // Asks all brokers, because one that is cut off from its cluster may name former leaders.
  void describe_everywhere(Wanted wanted, Described done);

  // Every partition gets a result.
  void list_offsets(const HostPort& leader, const LeaderEpochsByPartition& partitions,
                    OffsetKind kind, Function<void(ListedOffsets)> done);
  // The same for partitions of `cluster` with any leaders.
  void list_offsets(const SourceCluster& cluster, const std::vector<TopicPartition>& partitions,
                    OffsetKind kind, Function<void(ListedOffsets)> done);

  template <class Response, class Request>
  void send(const HostPort& broker, const Request& request, int16_t version,
            Function<void(Result<Answer<Response>>)> done) {
    // A connection reports its failure even after it is destroyed.
    auto on_response = [done = std::move(done)](Result<Answer<Response>> response) mutable {
      if (!response) return done(unreachable(response.error()));
      done(std::move(response));
    };
    quokka::send<Response>(connection_to(broker), request, version,
                           scope_.bind(std::move(on_response)));
  }
  // The broker that has last described the cluster.
  const HostPort& responsive_broker() const { return responsive_; }
  // Returns a connection for requests that wait. It must not outlive this client.
  std::unique_ptr<ClientConnection> open_connection(const HostPort& broker, Duration timeout);
  static Error unreachable(const Error& cause);

  Loop& loop() const { return scope_.loop(); }

 private:
  struct Search;

  void begin_search(Wanted wanted, Described done);
  void ask_next(const std::shared_ptr<Search>& search);
  void ask(const HostPort& broker, const Wanted& wanted, Described done);
  ClientConnection& connection_to(const HostPort& broker);

  NodeContext& context_;
  Link settings_;  // without mirrors
  std::shared_ptr<Streams> streams_;
  std::vector<HostPort> known_brokers_;
  HostPort responsive_;
  size_t searches_ = 0;
  std::map<std::string, std::unique_ptr<ClientConnection>> connections_;  // by address
  Scope scope_;
};

}  // namespace quokka::links
