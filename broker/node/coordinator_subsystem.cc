#include "broker/node/coordinator_subsystem.h"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>

#include "broker/config/group_config.h"
#include "broker/config/protocol_version.h"
#include "broker/control/coordinator_events.h"
#include "broker/log/log_directories.h"
#include "broker/peers/controller_channel.h"
#include "broker/peers/peer_router.h"
#include "broker/recovery/pending_deletions.h"
#include "broker/replica/restore_guard.h"
#include "coord/registration/producer_id_block.h"
#include "protocol/messages/allocate_producer_ids.h"

namespace quokka {
namespace {

// Config validation has already rejected other words.
MigrationPolicy migration_policy(const std::string& text) {
  if (boost::iequals(text, "upgrade")) return MigrationPolicy::UPGRADE;
  if (boost::iequals(text, "downgrade")) return MigrationPolicy::DOWNGRADE;
  if (boost::iequals(text, "bidirectional")) return MigrationPolicy::BIDIRECTIONAL;
  return MigrationPolicy::DISABLED;
}

GroupCoordinator::Settings group_settings(NodeContext& context) {
  const BrokerConfig& config = context.config();
  GroupCoordinator::Settings settings;
  settings.groups.session_timeout_min_ms = config.group_min_session_timeout_ms;
  settings.groups.session_timeout_max_ms = config.group_max_session_timeout_ms;
  settings.groups.initial_rebalance_delay_ms = config.group_initial_rebalance_delay_ms;
  settings.groups.members_max = static_cast<size_t>(config.group_max_size);
  settings.groups.offset_metadata_bytes_max = config.offset_metadata_max_bytes;
  settings.groups.offset_retention_ms = int64_t{config.offsets_retention_minutes} * 60'000;
  settings.groups.has_static_members =
      is_protocol_version_at_least(config.inter_broker_protocol_version, "2.3-IV0");
  settings.groups.consumer = {
      config.group_consumer_session_timeout_ms, config.group_consumer_heartbeat_interval_ms,
      static_cast<size_t>(config.group_consumer_max_size), config.group_consumer_assignors,
      migration_policy(config.group_consumer_migration_policy)};
  if (!config.group_consumer_migration_policy_given) {
    settings.groups.consumer.migration = MigrationPolicy::BIDIRECTIONAL;
    settings.groups.consumer.upgrade_needs_kafka4 = true;
  }
  settings.groups.consumer.group_timing =
      [&configs = context.services().get<const GroupConfigs>()](const std::string& group) {
        const std::shared_ptr<const GroupConfig> of = configs.of(group);
        return ConsumerTiming{of->consumer_session_timeout_ms, of->consumer_heartbeat_interval_ms};
      };
  settings.groups.share.members_max = static_cast<size_t>(config.group_share_max_size);
  settings.groups.share.timing_of =
      [&configs = context.services().get<const GroupConfigs>()](const std::string& group) {
        const std::shared_ptr<const GroupConfig> of = configs.of(group);
        return ShareGroupSettings::Timing{of->share_session_timeout_ms,
                                          of->share_heartbeat_interval_ms};
      };
  settings.journal.load_bytes_max =
      static_cast<size_t>(std::min(config.offsets_load_buffer_size, 1 << 20));
  settings.journal.write_timeout = Duration::millis(config.offsets_commit_timeout_ms);
  settings.journal.compression.codec =
      static_cast<CompressionCodec>(config.offsets_topic_compression_codec);
  settings.journal.answer_when_committed = config.offsets_commit_required_acks == -1;
  settings.retention_check = Duration::millis(config.offsets_retention_check_interval_ms);
  return settings;
}

TransactionCoordinator::Settings transaction_settings(const BrokerConfig& config) {
  TransactionCoordinator::Settings settings;
  settings.transactions.timeout_max_ms = config.transaction_max_timeout_ms;
  settings.transactions.id_expiration_ms = config.transactional_id_expiration_ms;
  settings.journal.load_bytes_max =
      static_cast<size_t>(std::min(config.transaction_state_log_load_buffer_size, 1 << 20));
  settings.journal.write_timeout = Duration::millis(config.request_timeout_ms);
  settings.time_out_check =
      Duration::millis(config.transaction_abort_timed_out_transaction_cleanup_interval_ms);
  settings.expiry_check =
      Duration::millis(config.transaction_remove_expired_transaction_cleanup_interval_ms);
  return settings;
}

Duration inter_broker_timeout(const NodeContext& context) {
  return Duration::millis(context.config().request_timeout_ms);
}

MarkerSender::Settings marker_settings(const NodeContext& context) {
  MarkerSender::Settings settings;
  settings.link = context.link_settings("txn-marker-sender", inter_broker_timeout(context));
  return settings;
}

TransactionVerifier::Settings verifier_settings(const NodeContext& context) {
  const BrokerConfig& config = context.config();
  TransactionVerifier::Settings settings;
  settings.self = context.self();
  settings.enabled = config.transaction_partition_verification_enable;
  settings.known_to_all_brokers =
      inter_broker_versions(config.inter_broker_protocol_version).verifies_transactions;
  settings.link = context.link_settings("txn-verification", inter_broker_timeout(context));
  return settings;
}

ShareGroupPorts share_ports(NodeContext& context, EndOffsetReader& end_offsets) {
  return {[&context]() -> ShareStateStore& { return context.services().get<ShareStateStore>(); },
          [&end_offsets](std::vector<TopicPartition> partitions, Function<void(EndOffsets)> done) {
            end_offsets.read(std::move(partitions), std::move(done));
          }};
}

CoordinatorTopic::Read assignment_reader(NodeContext& context) {
  return coordinator_topic_reader(context.services().get<ZookeeperSession>(), context.loop());
}

}  // namespace

CoordinatorSubsystem::CoordinatorSubsystem(NodeContext& context)
    : context_(context),
      group_metrics_(context.metrics()),
      group_loads_(context.metrics(), "kafka_server_group_coordinator_metrics"),
      transaction_loads_(context.metrics(), "kafka_server_transaction_coordinator_metrics"),
      delayed_markers_(
          context.metrics().gauge("kafka_coordinator_transaction_TransactionMarkerChannelManager",
                                  "UnknownDestinationQueueSize")),
      producer_ids_(
          [this](BlockAllocated done) {
            context_.loop().post([this, done = std::move(done)]() mutable {
              allocate_producer_ids(std::move(done));
            });
          },
          context.loop()),
      journal_logs_(context.services().get<ReplicaTable>(), context.loop()),
      group_topic_(kGroupMetadataTopic, context.view(), assignment_reader(context)),
      transaction_topic_(kTransactionStateTopic, context.view(), assignment_reader(context)),
      end_offsets_(context, inter_broker_timeout(context)),
      groups_(group_settings(context),
              {add_shard_loops(context.ports().loops, shard_loops_), context.pool(), journal_logs_,
               context.view(), group_topic_, context.ports().random,
               topic_znode_reader(context.services().get<ZookeeperSession>(), context.loop()),
               share_ports(context, end_offsets_),
               context.services().get<LogDirectories>().deletion_hold()}),
      marker_sender_(context.loop(), context.services().get<PeerRouter>().inter_broker(),
                     context.view(), marker_settings(context)),
      transactions_(transaction_settings(context.config()),
                    {add_shard_loops(context.ports().loops, shard_loops_),
                     context.pool(),
                     journal_logs_,
                     transaction_topic_,
                     {producer_ids_, marker_sender_},
                     context.services().get<LogDirectories>().deletion_hold()}),
      verifier_(verifier_settings(context),
                {context.loop(), context.services().get<PeerRouter>().inter_broker(),
                 context.view(), transactions_}) {
  context.services().provide(groups_, transactions_, verifier_, producer_ids_,
                             producer_connections_);
}

// Errors do not end the start. A partition count that cannot be read now is read on first use, and
// no client is sent to a wrong coordinator in the meantime.
void CoordinatorSubsystem::prepare(StepDone done) {
  group_topic_.learn_at_start([this, done = std::move(done)](const Status&) mutable {
    transaction_topic_.learn_at_start(
        [done = std::move(done)](const Status&) mutable { done({}); });
  });
}

void CoordinatorSubsystem::start() {
  groups_.start();
  transactions_.start();
}

void CoordinatorSubsystem::tick() {
  delayed_markers_.set(static_cast<int64_t>(marker_sender_.delayed()));
  if (!group_count_.is_due(context_.loop().now())) return;
  // The loads are read together with the groups, because they show whether those are complete.
  groups_.loads([this](CoordinatorLoads loads) { group_loads_.set(std::move(loads)); });
  transactions_.loads([this](CoordinatorLoads loads) { transaction_loads_.set(std::move(loads)); });
  groups_.list(
      [this](ErrorCode, std::vector<GroupOverview> all) { group_metrics_.set(std::move(all)); });
}

void CoordinatorSubsystem::reconfigure(const BrokerConfig& config) {
  verifier_.enable(config.transaction_partition_verification_enable);
}

// Otherwise the coordinators would keep responding from memory while other brokers take over.
void CoordinatorSubsystem::on_replicas_offline(const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& each : partitions)
    tell_coordinators_of_stop(groups_, transactions_, each.topic, each.partition, LeaderEpoch(-1));
}

void CoordinatorSubsystem::find_problems(const Question& question, Function<void(Problems)> done) {
  const DeletionHold& hold = context_.services().get<LogDirectories>().deletion_hold();
  if (!question.is_about_everything() || !hold.awaits_confirmation()) return done({});
  groups_.held_deletions([self = context_.self(),
                          done = std::move(done)](const GroupShard::HeldDeletions& held) mutable {
    done(pending_group_deletions(held, self));
  });
}

// Members that wait for a rebalance must be sent to the next coordinator before their connections
// are closed.
void CoordinatorSubsystem::drain(Task done) {
  groups_.stop([this, done = std::move(done)]() mutable {
    transactions_.stop(
        [this, done = std::move(done)]() mutable { context_.loop().post(std::move(done)); });
  });
}

void CoordinatorSubsystem::allocate_producer_ids(BlockAllocated done) {
  allocate_unused_ids<ProducerIdBlock>(
      context_.services().get<RestoreGuard>(), context_.loop(),
      [this](BlockAllocated then) { request_producer_ids(std::move(then)); }, std::move(done));
}

void CoordinatorSubsystem::request_producer_ids(BlockAllocated done) {
  const std::string& version = context_.config().inter_broker_protocol_version;
  if (!inter_broker_versions(version).controller_allocates_producer_ids) {
    auto convert = [done = std::move(done)](const Result<znodes::ProducerIdBlock>& block) mutable {
      if (!block) return done(block.error());
      done(ProducerIdBlock{ProducerId(block->first),
                           static_cast<int32_t>(block->last - block->first + 1)});
    };
    return claim_producer_id_block(context_.services().get<ZookeeperSession>(), context_.self(),
                                   std::move(convert));
  }
  AllocateProducerIdsRequest request;
  request.broker_id = context_.self();
  request.broker_epoch = BrokerEpoch(context_.broker_epoch().load());
  context_.services().get<ControllerChannel>().ask<AllocateProducerIdsResponse>(
      request, 0, [done = std::move(done)](auto answer) mutable {
        if (!answer) return done(answer.error());
        const auto& response = answer->message;
        if (response.error_code != ErrorCode::NONE)
          return done(Error{response.error_code, "the controller allocated no producer ids"});
        done(ProducerIdBlock{response.producer_id_start, response.producer_id_len});
      });
}

}  // namespace quokka
