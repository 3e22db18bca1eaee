#include "broker/replica/purge_detector.h"

#include <algorithm>

namespace quokka {

bool PurgeDetector::must_copy_again(const Response& response, const LogFacts& log, MonoTime now) {
  const bool may_lack_purged =
      response.missing_offsets > 0 && !response.reports_purges && !log.is_recent && !log.is_empty;
  if (copy_ && response.from >= copy_->last.high_watermark) reset();
  if (log.is_empty)
    copy_ = {response.leader, now,      log.delete_retention,
             response.from,   response, response.missing_offsets};
  // A restart of this broker has erased what was known about an unfinished copy.
  if (!copy_) return may_lack_purged || log.is_unfinished_copy;

  Copy& copy = *copy_;
  copy.delete_retention = std::min(copy.delete_retention, log.delete_retention);
  const bool has_same_leader = response.leader == copy.leader;
  const bool is_repeated = response.from == copy.last.from;
  if (may_lack_purged && (!has_same_leader || now - copy.began >= copy.delete_retention))
    copy.is_doubtful = true;
  if (!has_same_leader || (!is_repeated && response.from != copy.last.end))
    copy.is_count_exact = false;
  copy.missing_offsets += response.missing_offsets - (is_repeated ? copy.last.missing_offsets : 0);
  // Kafka holds its high watermark for a follower that has all records of its previous fetch. A
  // copy must be rejected before that, or producers would wait for the next one.
  const bool catches_up =
      response.end >= std::min(copy.last.high_watermark, response.high_watermark);
  copy.last = response;
  if (!copy.is_doubtful) return false;
  if (!copy.is_count_exact) return true;
  if (!catches_up) return false;

  copy.is_doubtful = !rejected_ || rejected_->leader != copy.leader ||
                     rejected_->start != copy.start || rejected_->last.end > response.end ||
                     rejected_->missing_offsets != copy.missing_offsets;
  if (!copy.is_doubtful) return false;
  rejected_ = copy;
  copy.is_count_exact = false;  // If the truncation fails, the copy must not confirm itself.
  return true;
}

}  // namespace quokka
