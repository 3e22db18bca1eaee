// The znodes that record restores of ZooKeeper and the succession of controllers. Kafka and earlier
// releases ignore them.
//
//   /cluster/quokka_generation   {"version":1,"generation":<number>,"members":[<broker id>,...],
//                                 "reported":[<broker id>,...],"applied":<0|1>,"confirmed":<0|1>,
//                                 "ahead":[<broker id>,...],"scanned":[<broker id>,...],
//                                 "mixed":<0|1>}
//   /cluster/quokka_stamps       (empty, and rewritten for each MetadataStamp::foreign_count)
//   /cluster/quokka_stamps/<id>  <count>[ settled]
//   /cluster/quokka_terms/<slot> {"version":1,"term":<term>,"count":<count>}
//   /cluster/quokka_controllers  {"version":1,"first_epoch":<epoch>,"last_epoch":<epoch>}
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/metadata_stamp.h"
#include "protocol/base/result.h"

namespace quokka::znodes {

inline constexpr std::string_view kGeneration = "/cluster/quokka_generation";
inline constexpr std::string_view kStamps = "/cluster/quokka_stamps";
inline constexpr std::string_view kControllerRun = "/cluster/quokka_controllers";

// A new generation of the metadata begins whenever a broker finds that ZooKeeper has lost data. The
// default value stands for a cluster without this znode.
struct Generation {
  int32_t number = 0;
  std::set<BrokerId> members;   // the brokers that are known to have had replicas
  std::set<BrokerId> reported;  // the brokers that have added their logs to ZooKeeper
  bool is_applied = true;       // A controller has marked every partition state as restored.
  bool is_confirmed = true;     // An operator has allowed deletions again.
  std::set<BrokerId> ahead{};   // the brokers that have seen the history which ZooKeeper has lost
  // `quokka recover-metadata` has added the logs of these brokers. Kafka and earlier releases
  // cannot report by themselves, so the controller does that for them when they register.
  std::set<BrokerId> scanned{};
  // Kafka or an earlier release may have run since the backup, so logs may differ within an epoch.
  bool is_mixed = false;

  bool awaits(BrokerId id) const { return members.contains(id) && !reported.contains(id); }
  std::vector<BrokerId> awaited() const;
  bool operator==(const Generation&) const = default;
};
std::string encode(const Generation& generation);
// An empty text yields the default value.
Result<Generation> parse_generation(std::string_view text);

std::string stamp_path(BrokerId broker);

// Terms reuse their znodes after 1,024 elections.
std::string term_stamp_path(const TermStamp& stamp);
std::string encode(const TermStamp& stamp);
// Returns true if the text of that znode proves that ZooKeeper has lost the write of `known`.
bool lacks_term_stamp(std::string_view stored, const TermStamp& known);

// The latest controller epochs that were all won by releases which write this znode. The winner
// writes it in the transaction of its election.
struct ControllerRun {
  ControllerEpoch first, last;
};
std::string encode(const ControllerRun& run);
// Returns the run that ends with `won`. A missing or damaged znode begins a new one.
ControllerRun extend_controller_run(std::string_view stored, ControllerEpoch won);

}  // namespace quokka::znodes
