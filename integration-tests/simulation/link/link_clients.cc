#include "integration-tests/simulation/link/link_clients.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "coord/link/link_json.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka::simulation {
namespace {

constexpr Duration kToolPause = Duration::millis(250), kToolTimeout = Duration::seconds(55);

}  // namespace

void LinkTool::run(links::LinkCommand command) {
  command_ = std::move(command);
  loop_.post([this] { find_controller(); });
}

void LinkTool::show_status() {
  result_.reset();
  loop_.post([this] { find_controller(); });
}

void LinkTool::find_controller() {
  MetadataRequest request;
  const std::vector<MetadataRequest::MetadataRequestTopic> no_topics;
  request.topics = no_topics;
  auto on_metadata = [this](const Result<Answer<MetadataResponse>>& response) {
    const int controller = response ? response->message.controller_id.value : -1;
    if (controller < 0) return on_report(Error{ErrorCode::NOT_CONTROLLER, "No controller."});
    const std::string json = command_ ? json_of(*command_) : json_of(links::LinkQuery());
    asked_at_ = loop_.now();
    if (command_) {
      AlterPartitionReassignmentsRequest command;
      command.link_command = bytes_of(json);
      return ask<AlterPartitionReassignmentsResponse>(controller, command);
    }
    DescribeClusterRequest query;
    query.link_query = bytes_of(json);
    ask<DescribeClusterResponse>(controller, query);
  };
  send<MetadataResponse>(connection(any_broker()), request, 12, on_metadata);
}

template <class Response, class Request>
void LinkTool::ask(int controller, const Request& request) {
  send<Response>(connection(controller), request, 0, kToolTimeout,
                 [this](const Result<Answer<Response>>& answer) {
                   if (!answer) return on_report(answer.error());
                   const Response& response = answer->message;
                   if (response.error_code != ErrorCode::NONE)
                     return on_report(Error{response.error_code,
                                            std::string(response.error_message.value_or(""))});
                   on_report(links::parse_links_report(quokka::text_of(response.link_report)));
                 });
}

void LinkTool::on_report(Result<links::LinksReport> report) {
  if (report ? report->waits_for.empty() : !is_retriable(report.code())) {
    result_ = std::move(report);
    return;
  }
  waits_for_ = report ? report->waits_for : report.error().message;
  if (report && command_) {
    command_->is_repeated = true;
    command_->changes = {};
  }
  loop_.call_after(kToolPause, [this] { find_controller(); });
}

CollidingProducer::CollidingProducer(LinkPorts ports, const LinkedCluster& cluster, int id,
                                     ProducerId producer_id, Duration pause_max)
    : Client(ports.agenda, ports.network, cluster.events(), id),
      ports_(ports),
      cluster_(cluster),
      producer_id_(producer_id),
      pause_max_(pause_max),
      next_{static_cast<uint32_t>(id), 0} {
  loop_.post([this] { go_on(pause_max_); });
}

void CollidingProducer::go_on(Duration pause_max) {
  loop_.call_after(draw().span(Duration::millis(1), pause_max), [this] {
    if (!batch_.empty()) return send_batch();
    if (!is_active_) return go_on(Duration::seconds(1));
    partition_ = static_cast<int>(draw().between(0, shape_.partitions - 1));
    BatchFields fields;
    fields.producer_id = producer_id_;
    fields.producer_epoch = ProducerEpoch(0);
    fields.base_sequence = sequences_[partition_]++;
    BatchBuilder builder(fields);
    const auto padding = static_cast<size_t>(draw().between(0, 600));
    const std::vector<uint8_t> value = encode_value(next_, padding);
    builder.add(loop_.wall_now().ms, std::nullopt, Bytes(value));
    batch_ = builder.build();
    send_batch();
  });
}

void CollidingProducer::send_batch() {
  const int leader = leader_of(partition_);
  if (leader == 0) return go_on(Duration::seconds(1));
  using Topic = ProduceRequest::TopicProduceData;
  std::vector<Topic::PartitionProduceData> partitions(1);
  partitions[0].index = PartitionIndex(partition_);
  partitions[0].records.bytes = Bytes(batch_);
  const std::vector<Topic> topics{{shape_.topic, partitions}};
  ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 5000;
  request.topic_data = topics;
  send<ProduceResponse>(
      connection(leader), request, 9,
      [this, was_writable = expects_writable_](const Result<Answer<ProduceResponse>>& response) {
        if (!response) return on_response(response.code(), {}, was_writable);
        const auto& result = response->message.responses[0].partition_responses[0];
        on_response(result.error_code, result.base_offset, was_writable);
      });
}

void CollidingProducer::on_response(ErrorCode error, Offset offset, bool was_writable) {
  if (error == ErrorCode::NONE) {
    ports_.observer.on_acknowledged(cluster_, name_of(partition_), next_, offset);
    ++next_.number;
    batch_.clear();
    return go_on(pause_max_);
  }
  const bool is_mirror = error == kTopicIsMirror && !(was_writable && expects_writable_);
  rejected_ += is_mirror ? 1 : 0;
  if (!is_mirror && !is_retriable(error))
    ports_.history.violated(fmt::format("{} in {}: Writable: {} is rejected with {}",
                                        name_of(partition_).str(), cluster_.name(), next_.str(),
                                        name(error)));
  refresh();
  go_on(Duration::seconds(1));
}

OffsetCommitter::OffsetCommitter(LinkPorts ports, const LinkedCluster& cluster, int id)
    : CoordinatedClient(ports.agenda, ports.network, cluster.events(), id, "group", Kind::GROUP),
      ports_(ports),
      cluster_(cluster) {
  loop_.post([this] { go_on(); });
}

void OffsetCommitter::go_on() {
  after(draw().span(Duration::millis(100), Duration::seconds(1)), [this] {
    const int broker = coordinator();
    if (broker == 0) return go_on();
    if (is_active_ || !pending_.empty()) return commit(broker);
    fetch(broker);
  });
}

void OffsetCommitter::commit(int broker) {
  using Topic = OffsetCommitRequest::OffsetCommitRequestTopic;
  const std::string origin = cluster_.name();
  std::vector<Topic::OffsetCommitRequestPartition> partitions;
  for (int index = 0; index < shape_.partitions; ++index) {
    pending_[index] = ports_.observer.committed_end(cluster_, name_of(index));
    Topic::OffsetCommitRequestPartition& each = partitions.emplace_back();
    each.partition_index = PartitionIndex(index);
    each.committed_offset = pending_[index];
    each.committed_metadata = origin;
  }
  const std::vector<Topic> topics{{shape_.topic, partitions}};
  OffsetCommitRequest request;
  request.group_id = key();
  request.topics = topics;
  ask<OffsetCommitResponse>(broker, request, 7, [this](const auto& response) {
    const auto has_failed = [](const auto& each) { return each.error_code != ErrorCode::NONE; };
    if (response && std::ranges::none_of(response->message.topics[0].partitions, has_failed))
      committed_ = std::exchange(pending_, {});
    else
      forget_coordinator();
    go_on();
  });
}

void OffsetCommitter::fetch(int broker) {
  OffsetFetchRequest request;
  request.group_id = key();
  request.topics = std::nullopt;
  ask<OffsetFetchResponse>(broker, request, 5, [this](const auto& response) {
    go_on();
    if (!response || response->message.error_code != ErrorCode::NONE) return forget_coordinator();
    for (const auto& topic : response->message.topics) {
      for (const auto& each : topic.partitions) {
        const TopicPartition partition = name_of(each.partition_index.value);
        const Offset end = ports_.observer.committed_end(cluster_, partition);
        fetched_[each.partition_index.value] = each.committed_offset;
        if (each.metadata != cluster_.name() && each.committed_offset > end)
          ports_.history.violated(fmt::format(
              "{} in {}: CopiedOffsets: offset {} is beyond the end {}", partition.str(),
              cluster_.name(), each.committed_offset.value, end.value));
      }
    }
  });
}

LinkLoad::LinkLoad(LinkPorts ports, const LinkedCluster& cluster, int first_id)
    : ports_(ports),
      cluster_(cluster),
      next_id_(first_id + 1),
      committer_(ports, cluster, first_id) {}

void LinkLoad::start_producers() {
  for (const auto& producer : producers_) producer->set_active(true);
  if (!producers_.empty()) return;
  // Without a reset, the other cluster's sequences make a batch of the first producer look out of
  // order, and one of the slow second producer look like a duplicate.
  for (const Duration pause_max : {Duration::millis(500), Duration::seconds(15)})
    producers_.push_back(std::make_unique<CollidingProducer>(
        ports_, cluster_, next_id_++, ProducerId(std::ssize(producers_)), pause_max));
}

uint32_t LinkLoad::start_transactions(TransactionHistory& recorded) {
  for (const ClusterShape* topic : {&cluster_.table(), &cluster_.ledger()}) {
    writers_.push_back(std::make_unique<TransactionWriter>(
        ports_.agenda, ports_.network, *topic, next_id_++, topic->compacted ? of_table_ : recorded,
        ports_.history));
    writers_.back()->start();
  }
  return static_cast<uint32_t>(next_id_ - 1);
}

void LinkLoad::finish_transactions() {
  for (const auto& writer : writers_) writer->finish();
}

bool LinkLoad::have_transactions_ended() const {
  return std::ranges::all_of(writers_, &TransactionWriter::is_done);
}

void LinkLoad::stop() {
  finish_transactions();
  committer_.set_active(false);
  for (const auto& producer : producers_) producer->set_active(false);
}

bool LinkLoad::is_idle() const {
  return have_transactions_ended() && committer_.is_idle() &&
         std::ranges::all_of(producers_, &CollidingProducer::is_idle);
}

void LinkLoad::expect_writable(bool is_expected) {
  for (const auto& producer : producers_) producer->expect_writable(is_expected);
}

uint64_t LinkLoad::acknowledged() const {
  uint64_t sum = 0;
  for (const auto& producer : producers_) sum += producer->acknowledged();
  return sum;
}

uint64_t LinkLoad::rejected() const {
  uint64_t sum = 0;
  for (const auto& producer : producers_) sum += producer->rejected();
  return sum;
}

}  // namespace quokka::simulation
