// Tells a replica fetcher when its fetch session no longer reports what a follower lacks.
#pragma once

#include <algorithm>
#include <map>

#include "broker/replica/partition.h"
#include "protocol/messages/fetch.h"

namespace quokka {

// An incremental fetch session (KIP-227) repeats records and errors, but reports a high watermark
// or log start offset only once. If the follower does not apply that response, for example because
// its leader epoch has changed meanwhile, only a new session reports them again. A fetcher owns
// this object and calls it on its loop.
class DiscardedOffsets {
 public:
  using Response = FetchResponse::FetchableTopicResponse::PartitionData;

  void add(const TopicPartition& name, const Response& data) {
    if (data.error_code == ErrorCode::NONE && data.records.size() == 0)
      add_despite_records(name, data);
  }
  // For an append that the role change has overtaken. It may have written the records, which are
  // then not fetched again.
  void add_despite_records(const TopicPartition& name, const Response& data) {
    offsets_.insert_or_assign(name, Offsets{data.high_watermark, data.log_start_offset});
  }

  // Returns true if a partition that the fetcher still follows is behind a discarded offset.
  // `followed` is the fetcher's map of partitions. One that is being truncated is skipped, because
  // its lock may be held during disk I/O, and the next request removes it from the session anyway.
  template <class Map>
  bool are_needed_by(const Map& followed) const {
    return std::ranges::any_of(offsets_, [&](const auto& each) {
      const auto found = followed.find(each.first);
      if (found == followed.end() || found->second.truncating) return false;
      const Partition::State state = found->second.partition->state();
      return state.high_watermark < each.second.high_watermark ||
             state.log_start < each.second.log_start;
    });
  }

  // Call it when a request has been sent.
  void clear() { offsets_.clear(); }

 private:
  struct Offsets {
    Offset high_watermark, log_start;
  };
  std::map<TopicPartition, Offsets> offsets_;
};

}  // namespace quokka
