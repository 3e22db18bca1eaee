// Copies changes of the source's topic configs to the mirrors.
#pragma once

#include <string>

#include "broker/link/link_control.h"
#include "broker/link/source_queries.h"

namespace quokka::links {

// LinkSupervisor owns it, and it runs on the coordination loop, one run at a time.
class ConfigSync {
 public:
  explicit ConfigSync(LinkControl& control) : control_(control) {}

  // Handles the next 500 mirrors, or with `is_complete` all.
  void run(bool is_complete, Function<void(Status)> done);

 private:
  void read(bool is_complete, Function<void(Status)> done);
  void write(const LinkPtr& link, const std::vector<std::string>& topics,
             const ConfigsByTopic& configs, const SourceCluster& source,
             Function<void(Status)> done);

  LinkControl& control_;
  std::string last_topic_;
};

}  // namespace quokka::links
