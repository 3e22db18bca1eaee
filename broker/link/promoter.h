// Runs `quokka link promote` for one link.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/link/link_control.h"
#include "coord/link/command.h"
#include "coord/link/promotion_proof.h"

namespace quokka::links {

// Each repetition of the command advances the proof: the source's ends have not moved for
// kQuietPeriod, the mirrors have committed them, and the group offsets are copied. Only then does
// the promotion begin. LinkSupervisor owns it, and it runs on the coordination loop.
class Promoter {
 public:
  using Reported = Function<void(Result<LinksReport>)>;
  struct Syncs {
    // Creates the mirrors and partitions that the source has gained.
    std::function<void(Function<void(Status)>)> topics;
    // Copies the configs, offsets and ACLs for the last time.
    std::function<void(const std::vector<std::string>& topics, Function<void(Status)>)> last;
    std::function<std::vector<std::string>(const std::vector<std::string>& topics)> warnings;
    // Returns a sentence for each matching topic that has no mirror.
    std::function<std::vector<std::string>()> clashes;
  };

  Promoter(LinkControl& control, Syncs syncs) : control_(control), syncs_(std::move(syncs)) {}

  // The report has no links. The caller adds them.
  void run(const LinkCommand& command, Reported done);

 private:
  // What the repetitions of one command have established.
  struct Proof {
    SourceOffsets ends;
    std::optional<MonoTime> quiet_since;
    bool has_copied_offsets = false;
    std::vector<std::string> warnings;
    MonoTime used_at;
    std::set<std::string> topics;  // that the command has seen before they were promoted
  };
  struct Attempt {
    LinkCommand command;
    std::shared_ptr<Proof> proof;
    Reported done;
    LinksReport report{};
    LinkPtr link{};
    std::vector<std::string> topics{};  // the selected mirrors that are still fetched
    SourceEnds source{};
  };
  using AttemptPtr = std::shared_ptr<Attempt>;

  // Returns false if the attempt has ended.
  bool select(const AttemptPtr& attempt);
  void read_ends(const AttemptPtr& attempt, Function<void(Status)> done);
  void judge(const AttemptPtr& attempt);
  void begin(const AttemptPtr& attempt);
  void await_writable(const AttemptPtr& attempt);
  void check_source_afterwards(const AttemptPtr& attempt);

  LinkControl& control_;
  const Syncs syncs_;
  std::map<std::vector<std::string>, std::shared_ptr<Proof>> proofs_;  // by the selectors
};

}  // namespace quokka::links
