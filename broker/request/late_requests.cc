#include "broker/request/late_requests.h"

#include <algorithm>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/request/client_traits.h"
#include "protocol/base/bytes.h"
#include "protocol/base/guard.h"
#include "protocol/messages/consumer_group_heartbeat.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "protocol/messages/sync_group.h"
#include "protocol/wire/reader.h"

namespace quokka {
namespace late_requests {
namespace {

// Requests with equal keys come from one sender, which sends them on one connection at a time.
using Key = std::optional<size_t>;

// The memory for decoding is not charged to the request. A larger request is matched by its bytes.
constexpr size_t kDecodedBytesMax = 1 << 20;
// Instances that start together send equal requests, and franz-go fails if its first request on a
// connection gets no response. A request that has timed out has an older connection than this.
constexpr Duration kCopyAgeMin = Duration::seconds(1);

size_t hash_of(std::initializer_list<std::string_view> texts, size_t hash = 0) {
  for (const std::string_view text : texts) hash = hash * 31 + std::hash<std::string_view>()(text);
  return hash;
}

template <class Request, class KeyOf>
Key decoded(Call& call, KeyOf key_of) {
  Arena arena(std::min(call.body().size() * Arena::kExpansionMax, kDecodedBytesMax));
  const Result<Request> request = decode<Request>(call.body(), call.version(), arena);
  return request ? key_of(*request) : Key();
}

// Reads the session epoch of a Fetch request of version 15 or later. Decoding the request for it
// would cost every follower's fetch a second pass over its partitions.
bool is_incremental(Call& fetch) {
  constexpr size_t kSessionEpochAt = 17;
  const Bytes body = fetch.body();
  return body.size() >= kSessionEpochAt + sizeof(int32_t) &&
         load_be<int32_t>(body.data() + kSessionEpochAt) > 0;
}

Key key_of_broker(Call& call) {
  const std::string_view client = call.client_id();
  switch (static_cast<ApiKey>(call.api_key())) {
    case ApiKey::LEADER_AND_ISR:
    case ApiKey::STOP_REPLICA:
    case ApiKey::UPDATE_METADATA:
      return hash_of({"control", client});
    case ApiKey::ALTER_PARTITION:
      // In all versions, the body begins with the id and the broker epoch of the leader. It is not
      // decoded, because a request for all partitions of a broker can exceed kDecodedBytesMax.
      return hash_of({"isr", text_of(call.body()).substr(0, sizeof(int32_t) + sizeof(int64_t))});
    case ApiKey::FETCH:
      // Each fetcher has its own client id, such as "broker-2-fetcher-0", and one connection.
      // Incremental fetches of version 15 and later are exempt, which keeps the lock off their
      // path: a late one fails for its closed session or its old broker epoch.
      if (!client.starts_with("broker-") || !client.contains("-fetcher-") ||
          (call.version() >= 15 && is_incremental(call)))
        return {};
      return hash_of({"fetch", client});
    case ApiKey::DESCRIBE_CLUSTER:
      // Several links share these client ids. The second one is that of release 0.4.0.
      if (client.ends_with("link-check") || client.ends_with("link-offsets")) return {};
      return decoded<DescribeClusterRequest>(call, [&](const auto& request) {
        return request.link_orders.empty() ? Key() : hash_of({"link", client});
      });
    default:
      return {};
  }
}

Key key_of_member(Call& call) {
  using Name = std::optional<std::string_view>;
  const auto named = [](std::string_view kind, Name group, Name member) {
    return member.value_or("").empty() ? Key() : hash_of({kind, group.value_or(""), *member});
  };
  const auto member = [&](std::string_view kind) {
    return [=](const auto& request) { return named(kind, request.group_id, request.member_id); };
  };
  switch (static_cast<ApiKey>(call.api_key())) {
    case ApiKey::OFFSET_COMMIT:
      return decoded<OffsetCommitRequest>(call, member("commit"));
    case ApiKey::JOIN_GROUP:
      return decoded<JoinGroupRequest>(call, [&](const auto& request) {
        return named("join", request.group_id,
                     request.member_id.empty() ? request.group_instance_id : request.member_id);
      });
    case ApiKey::SYNC_GROUP:
      return decoded<SyncGroupRequest>(call, member("join"));
    case ApiKey::CONSUMER_GROUP_HEARTBEAT:
      return decoded<ConsumerGroupHeartbeatRequest>(call, member("heartbeat"));
    case ApiKey::SHARE_GROUP_HEARTBEAT:
      return decoded<ShareGroupHeartbeatRequest>(call, member("heartbeat"));
    case ApiKey::SHARE_FETCH:
      return decoded<ShareFetchRequest>(call, member("fetch"));
    case ApiKey::SHARE_ACKNOWLEDGE:
      return decoded<ShareAcknowledgeRequest>(call, member("acknowledge"));
    default:
      return {};
  }
}

// These requests do not name their sender, so only a copy of the same request is recognized.
Key key_of_copy(Call& call) {
  const auto api = static_cast<ApiKey>(call.api_key());
  const bool is_repeated = (api == ApiKey::OFFSET_COMMIT && repeats_admin_requests(call.peer())) ||
                           api == ApiKey::INITIALIZE_SHARE_GROUP_STATE ||
                           api == ApiKey::DELETE_SHARE_GROUP_STATE ||
                           is_repeated_admin_request(api, call.peer());
  if (!is_repeated) return {};
  // A retry has what remains of the timeout, so that field is left out.
  std::string_view body = text_of(call.body());
  constexpr size_t kTimeoutBytes = 4;
  size_t after = api_entry(call.api_key())->flexible(call.version()) ? 1 : 0;
  if (body.size() < kTimeoutBytes + 2) return {};
  switch (api) {
    case ApiKey::ALTER_PARTITION_REASSIGNMENTS:
      after = body.size() - kTimeoutBytes;
      break;
    case ApiKey::CREATE_TOPICS:
    case ApiKey::CREATE_PARTITIONS:
      ++after;
      break;  // validate_only
    case ApiKey::DELETE_TOPICS:
    case ApiKey::DELETE_RECORDS:
    case ApiKey::ELECT_LEADERS:
      break;
    default:
      return hash_of({name(api), call.client_id(), body});
  }
  return hash_of({name(api), call.client_id(), body.substr(0, body.size() - after - kTimeoutBytes),
                  body.substr(body.size() - after)});
}

}  // namespace
}  // namespace late_requests

// Delayed requests arrive together after a pause. A change at the very start of the pause is that
// of the connection's own last request.
bool LateRequests::may_precede_change(Call& call, MonoTime changed_at) {
  using late_requests::kCopyAgeMin;
  Peer& peer = call.peer();
  const MonoTime now = call.arrived();
  const MonoTime previous = std::max(peer.connected_at, std::exchange(peer.last_request_at, now));
  peer.previous_request_at = previous;
  if (now - previous > kCopyAgeMin) {
    peer.pause_began = previous;
    peer.pause_ended = now;
  }
  return changed_at - peer.pause_began > kCopyAgeMin && now - peer.pause_ended < kCopyAgeMin &&
         (changed_at <= peer.pause_ended || now == peer.pause_ended) &&
         repeats_admin_requests(peer) && !late_requests::key_of_member(call);
}

bool LateRequests::admit(Call& call) {
  const Peer& peer = call.peer();
  if (peer.connected_at == MonoTime() || !guard_on("A10 others")) return true;
  const auto is_newest = [&](Connections& connections, size_t key) {
    const MutexLock lock(mutex_);
    MonoTime& newest =
        connections.update(late_requests::hash_of({peer.principal}, key), call.arrived());
    newest = std::max(newest, peer.connected_at);
    return newest == peer.connected_at;
  };
  if (const auto key = peer.may_be_broker ? late_requests::key_of_broker(call) : std::nullopt)
    return is_newest(of_brokers_, *key);
  if (const auto key = late_requests::key_of_member(call)) return is_newest(of_members_, *key);
  const auto key = late_requests::key_of_copy(call);
  return !key || is_newest(of_copies_, *key) ||
         call.arrived() - peer.connected_at < late_requests::kCopyAgeMin;
}

}  // namespace quokka
