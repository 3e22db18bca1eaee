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
  struct Syncs {
    // Creates the mirrors and partitions that the source has gained.
    std::function<Async<Status>()> topics;
    // Copies the configs, offsets and ACLs for the last time.
    std::function<Async<Status>(const std::vector<std::string>& topics)> last;
    std::function<std::vector<std::string>(const std::vector<std::string>& topics)> warnings;
  };

  Promoter(LinkControl& control, Syncs syncs) : control_(control), syncs_(std::move(syncs)) {}

  // The report has no links. The caller adds them.
  Async<Result<LinksReport>> run(const LinkCommand& command);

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

  // Sets the report's selected topics, and returns those that are not being promoted yet.
  Result<std::vector<std::string>> select(const LinkCommand& command, Proof& proof,
                                          LinksReport& report);
  // Returns true if the promotion has begun. Otherwise the report says what it waits for.
  Async<Result<bool>> prove(const LinkCommand& command, Proof& proof, LinksReport& report);
  Async<Result<SourceEnds>> read_ends(const Link& link, std::vector<std::string> topics);

  LinkControl& control_;
  const Syncs syncs_;
  std::map<std::vector<std::string>, std::shared_ptr<Proof>> proofs_;  // by the selectors
};

}  // namespace quokka::links
