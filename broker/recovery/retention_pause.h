// Pauses retention and compaction after a start, until no other broker can know of a restore.
#pragma once

#include <set>
#include <string_view>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/causes/problem.h"
#include "coord/recovery/znode_transaction.h"

namespace quokka {

class LogDirectories;

// A broker that was down since a backup cannot notice its restore, and would apply the backup's
// configs. It therefore waits until all its peers have raised their stamps, which they do only
// after comparing them, or until one has done so whose own wait is over. Registrations would prove
// nothing, because a backup has some too.
//
// An ordinary outage looks the same and must need no operator, so the pause lasts an hour at most,
// and yields to a disk that is filling. RecoverySubsystem owns it, and calls it on the coordination
// loop.
class RetentionPause {
 public:
  explicit RetentionPause(NodeContext& context);

  // Must precede the loading of the logs.
  void begin(std::set<BrokerId> peers);
  // `generation` is the latest one that the DeletionHold reflects.
  void tick(int32_t generation);
  // An operator has confirmed the configs.
  void end();
  void stop() { scope_.close(); }

  // Returns the text that follows the count in this broker's stamp znode.
  std::string_view stamp_suffix() const { return is_over_ ? kSettled : ""; }
  Problems problems() const;

 private:
  static constexpr std::string_view kSettled = " settled";

  void on_stamps(const std::vector<BrokerId>& asked, const StoredZnodes& found);
  std::vector<BrokerId> silent_peers() const;
  void update_hold();

  NodeContext& context_;
  LogDirectories& directories_;
  std::set<BrokerId> peers_, heard_;
  MonoTime began_;
  size_t next_ = 0;  // Each tick asks only a few of the peers, beginning with this one.
  bool knows_peers_ = false;
  bool is_over_ = false;
  Scope scope_;
};

}  // namespace quokka
