// Copies the configs of the source's topics and share groups.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "broker/link/link_control.h"
#include "coord/link/copy_rules.h"
#include "coord/link/offset_ledger.h"

namespace quokka::links {

// LinkSupervisor owns it, and it runs on the coordination loop, one run at a time.
class ConfigSync {
 public:
  ConfigSync(LinkControl& control, const OffsetLedger& offsets)
      : control_(control), offsets_(offsets) {}

  // Handles the share groups and the next 500 mirrors.
  Async<Status> run();
  void make_next_run_complete() { is_next_complete_ = true; }

 private:
  Async<Status> copy_topic_configs(bool is_complete);
  Async<Status> copy_group_configs();
  Async<Status> write_group(std::string group, Result<SourceConfigs> theirs);

  LinkControl& control_;
  const OffsetLedger& offsets_;
  bool is_next_complete_ = false;
  std::string last_topic_;
  Status pass_,
      last_pass_;  // the first error of this pass over all mirrors, and of the previous one
  std::map<std::string, Properties> group_configs_;  // as last written
};

// Returns the configs of a topic in the source with values that this cluster accepts.
SourceConfigs accepted_configs(NodeContext& context, const std::string& topic,
                               SourceConfigs configs);

}  // namespace quokka::links
