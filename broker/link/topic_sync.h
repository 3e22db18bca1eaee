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

  Async<Status> run();
  // It needs no source. A mirror that was deleted is copied again if its source still matches.
  Async<Status> forget_deleted_topics();

 private:
  Async<Result<std::vector<LinkReport>>> read_their_links();
  Async<Status> add_mirrors(const SourceCluster& source);
  Async<Status> create_topics(const SourceCluster& source);
  Async<Status> add_partitions_of(const SourceCluster& source);

  LinkControl& control_;
  MonoTime denied_until_;  // The source would log every denied request for its links.
};

}  // namespace quokka::links
