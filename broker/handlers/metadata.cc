// Metadata (key 3), versions 0-13: the live brokers, the controller, and the topics asked for, as this broker's view shows them.
//
// Any broker answers. Brokers and leaders are those the client's listener reaches: a leader that is not alive makes its partition
// LEADER_NOT_AVAILABLE, one without that listener LISTENER_NOT_FOUND (before version 6 LEADER_NOT_AVAILABLE too). All topics: no list in version 0,
// null since version 1. Version 0 leaves out replicas that cannot be reached and says REPLICA_NOT_AVAILABLE. Version 4 brought
// allow_auto_topic_creation, 5 offline replicas, 7 leader epochs, 8 authorized operations (of the cluster until 10), 10 topic ids, 12 requests by id;
// an id or a null name before is INVALID_REQUEST for the whole. Version 13 has a top-level error code.
//
// A name that is not known is UNKNOWN_TOPIC_OR_PARTITION, or is created where the request and auto.create.topics.enable allow it: by this broker,
// whichever it is, and the first answer says LEADER_NOT_AVAILABLE. What is created counts against the client's controller_mutation_rate.
//
// Deviations: a broker that has just started answers when the controller has told it about the cluster (keys_served_first in handled_apis.h). Kafka says
// at once that there are no brokers and no topics, which clients take for the truth. And __cluster_metadata is not created by being asked for, but
// INVALID_TOPIC_EXCEPTION.
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/quota/mutation_quota.h"
#include "broker/replica/replica_table.h"
#include "broker/request/gathering.h"
#include "broker/request/heavy_work.h"
#include "broker/topics/metadata_answer.h"
#include "broker/topics/topic_creation.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/base/topic_name.h"

namespace quokka {

namespace metadata {
namespace {

// KRaft's own log: a topic of that name would stand in the way of a cluster's move there.
constexpr std::string_view kClusterMetadataTopic = "__cluster_metadata";

constexpr int16_t kNeverStrict = INT16_MAX;
// A response with so many partitions takes about a millisecond.
constexpr size_t kPartitionsOnLoopMax = 10'000;

struct AutomaticTopics {
  TopicCreator& creator;
  size_t partitions;  // of each
  MutationQuota quota;
  Requester requester;
};

// Creates what is missing, and answers when all names are settled. `answer` is not moved: names and response borrow from it.
void create_missing(AutomaticTopics topics, Loop& coordination, std::shared_ptr<MetadataAnswer> answer,
                    const std::vector<std::string_view>& missing) {
  std::vector<std::string_view> names;
  for (std::string_view name : missing) {
    if (!is_valid_topic_name(name) || name == kClusterMetadataTopic)
      answer->add_topic(name, ErrorCode::INVALID_TOPIC_EXCEPTION);
    else if (!topics.creator.reserve(name))
      answer->add_topic(name, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    else
      names.push_back(name);
  }
  coordination.post([topics = std::move(topics), &coordination, answer, names = std::move(names)]() mutable {
    const auto gathering = Gathering::begin(coordination, [answer] { answer->send(); });
    for (std::string_view name : names) {
      (void)topics.quota.admit(topics.partitions, coordination.now());
      topics.creator.create_reserved(name, topics.requester, gathering->expect<Result<TopicId>>([answer, name](Result<TopicId> id) {
        const bool is_there = id.ok() || id.code() == ErrorCode::TOPIC_ALREADY_EXISTS;
        answer->add_topic(name, is_there ? ErrorCode::LEADER_NOT_AVAILABLE : id.code());
      }));
    }
    gathering->all_are_asked();
  });
}

void handle(CallPtr call, Decoded<MetadataRequest> decoded, const Configuration& configuration, const BrokerIdentity& identity,
            ViewHolder& view_holder, TopicCreator& topics, Loop& coordination, ClientQuotas& quotas, ReplicaTable& replicas, const HeavyWork& heavy,
            const Access& access) {
  // Tools such as `quokka explain` ask only for the brokers.
  const bool wants_topics = !decoded.request.topics || !decoded.request.topics->empty() || call->version() == 0;
  if (wants_topics && replicas.withholds_metadata()) return call->close(kMetadataIsStale);
  const ClusterViewPtr view = view_holder.get();
  const MutationQuota quota(quotas, *call, kNeverStrict);
  auto answer = std::make_shared<MetadataAnswer>(std::move(call), std::move(decoded), view, identity.cluster_id, access);
  if (const ErrorCode error = answer->check(); error != ErrorCode::NONE) return answer->fail(error);
  if (heavy.metadata != nullptr && answer->all_topics() && view->partition_count() > kPartitionsOnLoopMax)
    return MetadataAnswer::send_from(*heavy.metadata, view_holder, std::move(answer));

  std::vector<std::string_view> missing = answer->add_known();
  if (!missing.empty() && answer->may_create()) {
    const ConfigSnapshotPtr settings = configuration.get();
    if (settings->config.auto_create_topics_enable) {
      const bool may_create = access.has_shortcut();
      std::erase_if(missing, [&](std::string_view name) {
        if (may_create || access.allows_special(Operation::create, ResourceType::topic, name)) return false;
        answer->add_topic(name, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
        return true;
      });
      return create_missing({topics, static_cast<size_t>(settings->config.num_partitions), quota, answer->requester()}, coordination,
                            answer, missing);
    }
  }
  for (std::string_view name : missing) {
    const ErrorCode error = is_valid_topic_name(name) ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::INVALID_TOPIC_EXCEPTION;
    answer->add_topic(name, error);
  }
  answer->send();
}

}  // namespace
}  // namespace metadata

void handle_metadata(Services& services, CallPtr call) { run_handler(&metadata::handle, services, std::move(call)); }

}  // namespace quokka
