// Fetch (key 1), versions 0-17: records from the partitions that a consumer or a follower names.
//
// This file decodes, authorizes, applies client quotas and encodes. FetchReader (broker/fetch) does the reading and the waiting. Consumers read to
// the high watermark, with read_committed to the last stable offset, followers to the log end. If a request has no session, the partitions that the
// connection's FetchMemory knows as idle skip all these steps.
// Versions: 0-1 magic 0, 2-3 magic 1 (converted down); 3 max_bytes and progress with any batch size; 4 magic 2, isolation; 7 sessions (KIP-227); 9 current
// leader epoch; 10 zstd; 11 consumers may read followers (KIP-392); 12 diverging epochs; 13 topic ids; 15 replica state; 16 current leader in the answer.
// Better than Kafka: replica ids other than -1, -2 and brokers' are refused, and brokers' count only on the brokers' listener; a
// follower asked for what lies beyond its log sends the consumer to the leader (NOT_LEADER_OR_FOLLOWER) instead of having it begin anew, since an older
// client takes it for the leader that it was.
#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/fetch/down_conversion.h"
#include "broker/fetch/fetch_reader.h"
#include "broker/fetch/read_replica.h"
#include "broker/handlers/fetch_memory.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/metrics/traffic.h"
#include "broker/quota/client_quotas.h"
#include "broker/replica/current_leaders.h"
#include "broker/replica/idle_fetch_factor.h"
#include "broker/replica/replica_table.h"
#include "broker/request/heavy_work.h"
#include "broker/request/scratch_pool.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/base/timer_grid.h"
#include "protocol/messages/fetch.h"

namespace quokka {

namespace fetch {
namespace {

struct Parts {
  const ConfigSnapshotPtr settings;
  ReplicaTable& replicas;
  ViewHolder& view;
  FetchReader& reader;
  ClientQuotas& quotas;
  Traffic& traffic;
  ScratchPool& scratches;
  const HeavyWork& heavy;
  const Access access;
};

using TopicAnswer = FetchResponse::FetchableTopicResponse;
using PartitionAnswer = TopicAnswer::PartitionData;

constexpr int16_t kFirstOfMagic2 = 4, kFirstOfStorageError = 6, kFirstOfZstd = 10, kFirstOfFollowers = 11, kFirstOfTopicIds = 13, kFirstOfReplicaState = 15,
                  kFirstOfCurrentLeader = 16, kFirstOfDivergingEpoch = 12;
constexpr size_t kPartitionsMax = 200'000;  // of one request
constexpr size_t kMemoryUncountedMax = 64 << 10;

BrokerId replica_of(const FetchRequest& request, int16_t version) {
  return version >= kFirstOfReplicaState ? request.replica_state.replica_id : request.replica_id;
}

Isolation isolation_of(const FetchRequest& request, int16_t version) {
  if (replica_of(request, version).value >= 0 || request.is_inspection) return Isolation::log_end;
  return request.isolation_level == 1 ? Isolation::read_committed : Isolation::read_uncommitted;
}

// Partitions that the cluster does not have neither end the waiting of others nor stand among them in the answer, but behind: first those of
// unknown ids.
int place_in_answer(ErrorCode missing) {
  if (missing == ErrorCode::UNKNOWN_TOPIC_ID) return 1;
  return missing == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION ? 2 : 0;
}

// As in Kafka, errors that only send the client to another broker or offset are no failed fetches. Unlike there, a storage error is one.
bool is_failed_fetch(ErrorCode error) {
  constexpr ErrorCode kExpected[] = {ErrorCode::NONE,
                                     ErrorCode::NOT_LEADER_OR_FOLLOWER,
                                     ErrorCode::FENCED_LEADER_EPOCH,
                                     ErrorCode::UNKNOWN_LEADER_EPOCH,
                                     ErrorCode::REPLICA_NOT_AVAILABLE,
                                     ErrorCode::INCONSISTENT_TOPIC_ID,
                                     ErrorCode::OFFSET_OUT_OF_RANGE,
                                     ErrorCode::OFFSET_NOT_AVAILABLE};
  return std::ranges::find(kExpected, error) == std::end(kExpected);
}

class FetchCall final : public FetchRequester, public std::enable_shared_from_this<FetchCall> {
 public:
  FetchCall(const Parts& parts, CallPtr call, Decoded<FetchRequest> decoded)
      : parts_(parts), call_(std::move(call)), loop_(call_->loop()), version_(call_->version()), decoded_(std::move(decoded)) {}

  // `unread` is what the connection's FetchMemory has left of the request, or nullopt if it is not used.
  void run(std::optional<std::vector<FetchWish>> unread);

  bool may_read(std::string_view topic) const override {
    return replica_.value >= 0 ? is_follower_ : request().is_inspection || parts_.access.allows_topic(topic);
  }
  bool reserve_memory(size_t partitions) override;
  ErrorCode check_format(const FetchWish& wish, const Partition& partition,
                         SourceRecords& records) override;
  void on_fetched(const FetchResult& result) override;
  void on_failed(ErrorCode error) override;

 private:
  const FetchRequest& request() const { return decoded_.request; }
  int64_t keep_to_quota(int64_t bytes_max);
  void charge_quota(const FetchResult& result);
  void refuse(ErrorCode error);
  void on_converted(uint64_t records, Duration offloaded);
  void respond(const FetchResult& result);
  FetchSessions::Request session_request();
  FetchQuery query();
  std::weak_ptr<PendingFetch> read(std::optional<std::vector<FetchWish>> unread);
  std::vector<size_t> answered_in_order(std::span<const FetchedPartition> partitions) const;
  void fill(const FetchWish& wish, PartitionRead& reading, PartitionAnswer& answer, std::vector<FileSlice>& slices);

  const Parts parts_;
  CallPtr call_;
  Loop& loop_;
  const int16_t version_;
  Decoded<FetchRequest> decoded_;
  BrokerId replica_{-1};
  bool is_follower_ = false;  // it sends a replica id and has ClusterAction
  Isolation isolation_ = Isolation::read_uncommitted;
  std::shared_ptr<FetchMemory> memory_;  // nullptr if it is not used
  int64_t bytes_max_ = 0;                // of the response's records
  std::unique_ptr<DownConversion> conversion_;
  std::atomic<bool> is_closed_{false}, is_half_closed_{false};  // The conversion's pool reads them.
  // What the answer borrows.
  std::vector<std::vector<PartitionAnswer::AbortedTransaction>> aborted_;
};

size_t partition_count(const FetchRequest& request) {
  size_t count = 0;
  for (const auto& topic : request.topics) count += topic.partitions.size();
  return count;
}

// An error of the whole: up to version 12 each partition carries it too.
void FetchCall::refuse(ErrorCode error) {
  FetchResponse response;
  response.error_code = version_ >= 7 ? error : ErrorCode::NONE;
  response.session_id = version_ >= 7 ? request().session_id : 0;
  std::vector<TopicAnswer> topics;
  std::vector<std::vector<PartitionAnswer>> partitions;
  if (version_ < kFirstOfTopicIds) {
    for (const auto& topic : request().topics) {
      auto& answers = partitions.emplace_back();
      for (const auto& wish : topic.partitions) {
        PartitionAnswer& answer = answers.emplace_back();
        answer.partition_index = wish.partition;
        answer.error_code = error;
        answer.high_watermark = Offset(-1);
      }
      TopicAnswer told;
      told.topic = topic.topic;
      told.partitions = answers;
      topics.push_back(told);
    }
  }
  response.responses = topics;
  reply(std::move(call_), response);
}

FetchSessions::Request FetchCall::session_request() {
  FetchSessions::Request wanted;
  const FetchRequest& from = request();
  wanted.session_id = version_ >= 7 ? from.session_id : 0;
  wanted.session_epoch = version_ >= 7 ? from.session_epoch : -1;
  wanted.uses_topic_ids = version_ >= kFirstOfTopicIds;
  wanted.from_follower = is_follower_;
  if (is_follower_ && from.idle_wait_ms > 0) wanted.idle_factor = idle_fetch_factor(parts_.view.get()->brokers().size());
  std::map<std::tuple<std::string_view, TopicId, PartitionIndex>, size_t> places;
  for (const auto& topic : from.topics) {
    const auto name = topic.topic.empty() && wanted.uses_topic_ids ? nullptr : std::make_shared<const std::string>(topic.topic);
    for (const auto& partition : topic.partitions) {
      FetchWish wish = fetch_wish(name, topic.topic_id, partition);
      // Of a partition that is named twice the last wish counts.
      const auto [place, added] = places.try_emplace({topic.topic, topic.topic_id, partition.partition}, wanted.wishes.size());
      if (added) {
        wanted.wishes.push_back(std::move(wish));
      } else {
        wanted.wishes[place->second] = std::move(wish);
      }
    }
  }
  for (const auto& topic : from.forgotten_topics_data) {
    const auto name = wanted.uses_topic_ids ? nullptr : std::make_shared<const std::string>(topic.topic);
    for (const PartitionIndex partition : topic.partitions) {
      FetchWish forgotten;
      forgotten.topic = name;
      forgotten.topic_id = topic.topic_id;
      forgotten.partition = partition;
      wanted.forgotten.push_back(std::move(forgotten));
    }
  }
  return wanted;
}

// An incremental fetch of a few bytes may be one of all the partitions in its session, and wait for long. False: the connection is closed. Followers'
// are few, and must not starve.
bool FetchCall::reserve_memory(size_t partitions) {
  constexpr size_t kEach = sizeof(FetchWish) + sizeof(FetchedPartition) + 2 * sizeof(PartitionAnswer);
  const size_t bytes = partitions * kEach;
  if (is_follower_ || bytes <= kMemoryUncountedMax || call_->reserve_memory(decoded_.arena.bytes_used() + bytes)) return true;
  call_->close("a fetch of " + std::to_string(partitions) + " partitions takes " + std::to_string(bytes) +
               " bytes in memory, and there is no room for that within queued.max.request.bytes");
  call_.reset();
  return false;
}

FetchQuery FetchCall::query() {
  const FetchRequest& from = request();
  const BrokerConfig& config = parts_.settings->config;
  FetchQuery terms;
  terms.isolation = isolation_;
  terms.has_valid_isolation = from.isolation_level == 0 || from.isolation_level == 1;
  terms.uses_topic_ids = version_ >= kFirstOfTopicIds;
  const int64_t broker_max = replica_.value >= 0 ? INT32_MAX : config.fetch_max_bytes;
  terms.bytes_max = std::min<int64_t>(version_ >= 3 ? from.max_bytes : INT32_MAX, broker_max);
  if (replica_.value < 0 && !from.is_inspection && parts_.quotas.any()) terms.bytes_max = keep_to_quota(terms.bytes_max);
  bytes_max_ = terms.bytes_max;
  terms.bytes_min = std::min<int64_t>(from.min_bytes, terms.bytes_max);
  terms.guarantees_progress = version_ >= 3;
  terms.into_memory = version_ < kFirstOfMagic2;
  terms.deadline = loop_.now() + Duration::millis(std::max(0, from.max_wait_ms));
  if (is_follower_ && from.idle_wait_ms > 0) {
    terms.waits_for_roles = true;
    if (terms.bytes_min <= 1) terms.deadline = on_grid(loop_.now(), Duration::millis(std::max(0, from.max_wait_ms)));
    if (from.idle_wait_ms > from.max_wait_ms) terms.idle_deadline = loop_.now() + Duration::millis(from.idle_wait_ms);
  }
  terms.replica = replica_;
  const Peer& peer = call_->peer();
  terms.sent_after = peer.connected_at == MonoTime() ? loop_.now() : peer.previous_request_at;
  terms.knows_diverging_epochs = version_ >= kFirstOfDivergingEpoch;
  if (version_ >= kFirstOfReplicaState) terms.replica_epoch = from.replica_state.replica_epoch;
  terms.leader_only = replica_.value >= 0 || version_ < kFirstOfFollowers;
  terms.is_inspection = from.is_inspection;
  terms.rack = from.rack_id;
  terms.redirects_to_rack = !terms.leader_only && !from.rack_id.empty() &&
                            config.replica_selector_class == kRackAwareSelector;
  terms.listener = peer.listener;
  return terms;
}

std::weak_ptr<PendingFetch> FetchCall::read(std::optional<std::vector<FetchWish>> unread) {
  if (!unread) return parts_.reader.fetch(loop_, session_request(), query(), shared_from_this());
  memory_ = call_->fetch_memory();
  FetchContext context;
  context.wishes = *std::move(unread);
  if (memory_->has_idle()) context.quiet = memory_;
  FetchQuery terms = query();
  if (replica_.value < 0) terms.gather_until = std::min(terms.deadline, call_->arrived() + memory_->gathering_time());
  return parts_.reader.fetch(loop_, std::move(context), terms, shared_from_this());
}

void FetchCall::run(std::optional<std::vector<FetchWish>> unread) {
  const FetchRequest& from = request();
  replica_ = replica_of(from, version_);
  isolation_ = isolation_of(from, version_);
  if (replica_.value < -2) return refuse(ErrorCode::INVALID_REQUEST);
  if (replica_.value >= 0 && !call_->peer().may_be_broker) return refuse(ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  if (from.is_inspection && (replica_.value != -2 || from.session_id != 0 || from.session_epoch != -1)) return refuse(ErrorCode::INVALID_REQUEST);
  if (from.is_inspection && !(call_->peer().may_be_broker && parts_.access.allows_cluster())) return refuse(ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  if (partition_count(from) > kPartitionsMax) return refuse(ErrorCode::INVALID_REQUEST);
  if (replica_.value >= 0) {
    is_follower_ = parts_.access.allows_cluster();
    if (is_follower_) call_->measure_as_follower();
  }
  std::weak_ptr<PendingFetch> pending = read(std::move(unread));
  if (!call_) return;
  // A peer that has only closed its own side still gets the records that are there, and so does a follower that has sent its next request.
  call_->on_departure([pending = std::move(pending), weak = weak_from_this()](Departure departure) {
    if (const auto self = weak.lock()) {
      if (departure == Departure::closed) self->is_closed_ = true;
      if (departure == Departure::half_closed) self->is_half_closed_ = true;
    }
    const auto waiting = pending.lock();
    if (!waiting) return;
    if (departure != Departure::closed) return waiting->expire();
    waiting->cancel();
  });
}

// The error of a session is not repeated for each partition.
void FetchCall::on_failed(ErrorCode error) {
  if (error == ErrorCode::UNKNOWN_SERVER_ERROR) return refuse(error);
  FetchResponse response;
  response.error_code = error;
  reply(std::move(call_), response);
}

// The conversion itself follows when the fetch has ended, in on_fetched().
ErrorCode FetchCall::check_format(const FetchWish& wish, const Partition& partition,
                                  SourceRecords& records) {
  if (version_ >= kFirstOfZstd) return ErrorCode::NONE;
  const LogConfigPtr config = partition.config();
  if (config->compression == CompressionCodec::ZSTD) return ErrorCode::UNSUPPORTED_COMPRESSION_TYPE;
  if (version_ >= kFirstOfMagic2) return ErrorCode::NONE;
  if (!config->down_conversion) return ErrorCode::UNSUPPORTED_VERSION;
  if (records.bytes() == 0) return ErrorCode::NONE;
  return keep_convertible_batches(records, wish.fetch_offset);
}

void FetchCall::on_fetched(const FetchResult& result) {
  const auto has_records = [](const auto& each) { return each.read.records.bytes() > 0; };
  if (version_ >= kFirstOfMagic2 || std::ranges::none_of(result.partitions, has_records))
    return respond(result);
  conversion_ = std::make_unique<DownConversion>(result, version_ <= 1 ? 0 : 1, bytes_max_);
  // The records stay in memory while they wait for the pool.
  const auto stored = static_cast<size_t>(conversion_->stored_bytes());
  if (!call_->reserve_memory(decoded_.arena.bytes_used() + stored))
    conversion_->keep_first_records();
  Pool* const pool = parts_.heavy.conversion;
  if (pool == nullptr) return on_converted(conversion_->run(parts_.scratches), {});
  pool->run([self = shared_from_this(), queued = loop_.now()]() mutable {
    Loop& loop = self->loop_;
    const MonoTime began = loop.now();
    // If the client has left, the call is dropped on its loop.
    if (self->is_closed_ || (self->is_half_closed_ && began - queued > kHalfClosedWaitMax))
      return loop.post([self = std::move(self)] {});
    const uint64_t records = self->conversion_->run(self->parts_.scratches);
    loop.post([self = std::move(self), records, took = loop.now() - began] {
      self->on_converted(records, took);
    });
  });
}

void FetchCall::on_converted(uint64_t records, Duration offloaded) {
  if (records > 0) parts_.traffic.on_fetch_converted(records);
  call_->on_work_done(offloaded, offloaded);
  // The connection counts the memory of the response itself.
  (void)call_->reserve_memory(decoded_.arena.bytes_used());
  respond(conversion_->result());
}

void FetchCall::fill(const FetchWish& wish, PartitionRead& reading, PartitionAnswer& answer, std::vector<FileSlice>& slices) {
  answer.partition_index = wish.partition;
  // Older clients do not know the error, and look for another leader on this one.
  const bool storage_unknown = version_ < kFirstOfStorageError && reading.error == ErrorCode::KAFKA_STORAGE_ERROR;
  answer.error_code = storage_unknown ? ErrorCode::NOT_LEADER_OR_FOLLOWER : reading.error;
  answer.high_watermark = reading.error == ErrorCode::NONE ? reading.high_watermark : Offset(-1);
  answer.last_stable_offset = reading.error == ErrorCode::NONE ? reading.last_stable_offset : Offset(-1);
  answer.log_start_offset = reading.error == ErrorCode::NONE ? reading.log_start : Offset(-1);
  if (reading.diverging) {
    answer.diverging_epoch.epoch = reading.diverging->epoch.value;
    answer.diverging_epoch.end_offset = reading.diverging->end_offset;
  }
  if (reading.preferred_replica) answer.preferred_read_replica = *reading.preferred_replica;
  answer.aborted_transactions = std::nullopt;
  if (reading.error == ErrorCode::NONE && !reading.diverging && isolation_ == Isolation::read_committed) {
    auto& aborted = aborted_.emplace_back();
    for (const AbortedTransaction& each : reading.records.aborted) aborted.push_back({each.producer_id, each.first_offset});
    answer.aborted_transactions = aborted;
  }
  const auto bytes = static_cast<size_t>(reading.records.bytes());
  if (bytes > 0 || reading.diverging) answer.purged_end = reading.purged_end;
  if (bytes == 0) {
    answer.records.bytes = Bytes();
  } else if (reading.records.buffer) {
    answer.records.bytes = Bytes(reading.records.buffer.get(), bytes);
  } else {
    answer.records.hole_bytes = bytes;
    slices.push_back(std::move(reading.records.slice));
  }
}

// The indexes of those to be sent, unknown partitions behind the others.
std::vector<size_t> FetchCall::answered_in_order(std::span<const FetchedPartition> partitions) const {
  std::vector<size_t> order;
  order.reserve(partitions.size());
  for (size_t i = 0; i < partitions.size(); ++i) {
    if (partitions[i].is_reported) order.push_back(i);
  }
  const auto place = [&](size_t i) { return std::pair(place_in_answer(partitions[i].lookup_error), memory_ ? memory_->position_of(i) : i); };
  std::sort(order.begin(), order.end(), [&](size_t a, size_t b) { return place(a) < place(b); });
  return order;
}

void FetchCall::respond(const FetchResult& result) {
  charge_quota(result);
  CurrentLeaders<FetchResponse::NodeEndpoint> leaders(parts_.replicas, parts_.view.get(), call_->peer().listener, version_ >= kFirstOfCurrentLeader);
  std::vector<PartitionAnswer> partitions;
  partitions.reserve(result.wishes.size());
  aborted_.reserve(result.wishes.size());
  std::vector<TopicAnswer> topics;
  std::vector<FileSlice> slices;
  const std::vector<size_t> order = answered_in_order(result.partitions);
  for (const size_t i : order) {
    const FetchWish& wish = result.wishes[i];
    FetchedPartition& fetched = result.partitions[i];
    PartitionRead& reading = fetched.read;
    const auto bytes = static_cast<size_t>(reading.records.bytes());
    PartitionAnswer& answer = partitions.emplace_back();
    fill(wish, reading, answer, slices);
    if (reading.error == ErrorCode::UNSUPPORTED_COMPRESSION_TYPE || reading.error == ErrorCode::UNSUPPORTED_VERSION) {
      answer.records = {};
      answer.aborted_transactions = Array<PartitionAnswer::AbortedTransaction>();
    }
    if (fetched.is_unknown() || fetched.lookup_error == ErrorCode::TOPIC_AUTHORIZATION_FAILED)
      answer.aborted_transactions = Array<PartitionAnswer::AbortedTransaction>();
    // A replica in a failed log directory is not found any more, but its topic exists.
    if (wish.topic && (fetched.replica || reading.error == ErrorCode::KAFKA_STORAGE_ERROR)) {
      parts_.traffic.on_fetched(*wish.topic, bytes, replica_.value >= 0);
      if (is_failed_fetch(reading.error)) parts_.traffic.on_fetch_failed(*wish.topic);
    }
    if (wish.topic && (reading.error == ErrorCode::NOT_LEADER_OR_FOLLOWER || reading.error == ErrorCode::FENCED_LEADER_EPOCH))
      leaders.tell(*wish.topic, wish.partition, answer.current_leader);
    if (memory_) continue;
    const std::string_view name = wish.topic ? std::string_view(*wish.topic) : std::string_view();
    const bool same = !topics.empty() && (version_ >= kFirstOfTopicIds ? topics.back().topic_id == wish.topic_id : topics.back().topic == name);
    if (same) {
      topics.back().partitions = Array<PartitionAnswer>(topics.back().partitions.begin(), topics.back().partitions.size() + 1);
    } else {
      TopicAnswer topic;
      topic.topic = name;
      topic.topic_id = wish.topic_id;
      topic.partitions = Array<PartitionAnswer>(&answer, 1);
      topics.push_back(topic);
    }
  }
  FetchResponse response;
  response.throttle_time_ms = static_cast<int32_t>(call_->throttled().to_millis());
  response.session_id = result.session_id;
  response.responses = topics;
  response.node_endpoints = leaders.endpoints();
  Result<Encoded> encoded = memory_ ? memory_->encode(response, result, order, partitions, parts_.traffic) : encode(response, version_);
  const CallPtr call = std::move(call_);
  if (!encoded) {
    log_error("{}", encoded.error().message);
    return call->close(encoded.error().message);
  }
  for (FetchedPartition& fetched : result.partitions) {
    if (fetched.read.records.buffer) encoded->share(std::move(fetched.read.records.buffer));
  }
  call->answer({*std::move(encoded), std::move(slices)});
}

// One answer takes no more than the quota has left; a client that has taken too much gets no records until it has rested.
int64_t FetchCall::keep_to_quota(int64_t bytes_max) {
  const int64_t left = parts_.quotas.left(QuotaKind::fetch, parts_.quotas.user_of(call_->peer()), call_->client_id(), loop_.now());
  if (left >= bytes_max) return bytes_max;
  return left < 0 ? 0 : std::max<int64_t>(1, left);
}

// Of consumers; what followers copy has throttles of its own.
void FetchCall::charge_quota(const FetchResult& result) {
  if (replica_.value >= 0 || request().is_inspection || !parts_.quotas.any()) return;
  int64_t bytes = 0;
  for (const FetchedPartition& fetched : result.partitions) bytes += fetched.read.records.bytes();
  call_->throttle(parts_.quotas.charge(QuotaKind::fetch, parts_.quotas.user_of(call_->peer()), call_->client_id(), bytes, loop_.now()));
}

// A request that uses a session, or that is refused as a whole, takes the ordinary path.
bool can_be_remembered(const FetchRequest& request, Call& call) {
  const BrokerId replica = replica_of(request, call.version());
  return request.session_id == 0 && request.session_epoch == -1 && (request.isolation_level == 0 || request.isolation_level == 1) &&
         !request.is_inspection && replica.value >= -2 && (replica.value < 0 || call.peer().may_be_broker);
}

// Passes the request to the connection's FetchMemory. Returns the request without its topics, and sets `unread` to the partitions that must be read.
// Returns nullopt if the request has to be decoded and served as a whole.
std::optional<Decoded<FetchRequest>> recognize(Services& services, Call& call, std::optional<std::vector<FetchWish>>& unread) {
  FetchRequestLayout layout;
  if (!layout.scan(call.body(), call.version()) || layout.partitions < FetchMemory::kPartitionsMin || layout.partitions > kPartitionsMax)
    return std::nullopt;
  Arena arena(kArenaUncountedMax);
  const std::optional<FetchRequest> request = layout.decode_without_topics(arena);
  if (!request || !can_be_remembered(*request, call)) return std::nullopt;
  std::shared_ptr<FetchMemory>& memory = call.fetch_memory();
  const FetchReader& reader = services.get<FetchReader>();
  if (!memory) memory = std::make_shared<FetchMemory>(reader.memory_budget(), reader.idle_max());
  const FetchMemory::Client client{call.version(), isolation_of(*request, call.version()), replica_of(*request, call.version()),
                                   request->replica_state.replica_epoch, !request->rack_id.empty()};
  unread = memory->recognize(
      layout, client, {services.get<ViewHolder>().get(), services.get<const Authorizer>().rules(), services.get<const Configuration>().get()},
      call.loop().now());
  if (!unread) return std::nullopt;
  return Decoded<FetchRequest>{std::move(arena), *request};
}

}  // namespace
}  // namespace fetch

// This does the work of run_handler, which would decode all partitions of the request.
void handle_fetch(Services& services, CallPtr call) {
  std::optional<std::vector<FetchWish>> unread;
  std::optional<Decoded<FetchRequest>> decoded = fetch::recognize(services, *call, unread);
  if (!decoded) {
    call->fetch_memory().reset();  // returns its share of the FetchMemoryBudget
    decoded = decode_call<FetchRequest>(call);
  }
  if (!decoded) return;
  Access access(services.get<const Authorizer>(), *call, access_policy(ApiKey::FETCH));
  if (access.check_request({}) != ErrorCode::NONE) return call->close("its request is not authorized");
  fetch::Parts parts{services.get<const Configuration>().get(), services.get<ReplicaTable>(), services.get<ViewHolder>(),
                     services.get<FetchReader>(),               services.get<ClientQuotas>(), services.get<Traffic>(),
                     services.get<ScratchPool>(),               services.get<const HeavyWork>(), std::move(access)};
  std::make_shared<fetch::FetchCall>(std::move(parts), std::move(call), *std::move(decoded))->run(std::move(unread));
}

}  // namespace quokka
