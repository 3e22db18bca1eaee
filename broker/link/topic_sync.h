// Creates the mirrors of a link and their partitions, and forgets those that were deleted.
#pragma once

#include <string>
#include <vector>

#include "broker/link/link_control.h"
#include "broker/link/source_queries.h"
#include "broker/topics/topic_plans.h"

namespace quokka::links {

// A mirror is stored first, and its topic is created only when all brokers have read that. So no
// client can ever write to it. LinkSupervisor owns this object, which runs on the coordination
// loop, one run at a time.
class TopicSync {
 public:
  explicit TopicSync(LinkControl& control) : control_(control) {}

  void run(Function<void(Status)> done);
  // It needs no source. A mirror that was deleted is copied again if its source still matches.
  void forget_deleted_topics();
  // The matching topics that the last run could not mirror.
  const std::vector<std::string>& clashes() const { return clashes_; }

 private:
  void find_topics();
  void add_mirrors(const std::set<std::string>& echoes);
  void create_topics();
  void create_topic_of(const std::string& topic, const Mirror& mirror, const SourceConfigs& configs,
                       Function<void(Result<TopicId>)> done);
  void add_partitions_of_source();
  void grow(const std::string& topic, int32_t count, Function<void(Status)> done);
  // The run goes on, and fails in the end.
  void note(const Status& status);
  void finish(const Status& status);

  LinkControl& control_;
  std::vector<std::string> clashes_;
  bool is_forgetting_ = false;

  // These belong to the run in progress.
  Function<void(Status)> done_;
  SourceCluster source_;
  Status status_;
};

// A mirror gets default.replication.factor, but at least the source's factor up to three.
int16_t mirror_replication_factor(const SourceTopic& source, NodeContext& context);

}  // namespace quokka::links
