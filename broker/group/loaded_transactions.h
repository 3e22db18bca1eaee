// Recognizes offsets that cannot be a late copy of an earlier transaction's. PURE.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "broker/group/group_values.h"

namespace quokka {

// A new coordinator has not seen the connections of earlier requests, but it has their records. A
// late copy of a committed TxnOffsetCommit has no offset above those, whatever the group has
// rewound or deleted since. A GroupShard owns one for each load, and calls it on its loop.
class LoadedTransactions {
 public:
  // Compaction has removed records before the next one.
  void on_gap() { has_gap_ = true; }
  // `transaction` is -1 for a record outside a transaction.
  void apply(const StoredGroupRecord& record, ProducerId transaction, WallTime now);
  void on_loaded() { is_loaded_ = true; }

  // Returns true if the transactional `commit` is newer than all loaded ones, or changes nothing.
  bool is_harmless(const OffsetCommit& commit, WallTime now) const;

 private:
  struct Offsets {
    int64_t highest = -1;  // of all loaded transactions
    // The latest record of any kind.
    ProducerId transaction;
    int64_t offset = -1;
    std::string metadata;
  };

  // It has only the partitions that had a transaction within kRequestDelayMax before the load.
  std::map<std::pair<std::string, TopicPartition>, Offsets> offsets_;
  bool is_loaded_ = false;
  bool has_gap_ = false;
  WallTime complete_since_{};  // the commit time of the first transaction after the last gap
};

}  // namespace quokka
