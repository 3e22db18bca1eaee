#include "coord/link/successor_search.h"

#include <algorithm>
#include <string_view>

namespace quokka::links {
namespace {

UnmatchedRecords::KeyHash key_hash_of(const RecordView& record) {
  if (!record.key) return std::nullopt;
  return std::hash<std::string_view>()(text_of(*record.key));
}

bool has_print(const std::vector<RecordPrint>& prints, const RecordPrint& print) {
  const auto found = std::ranges::lower_bound(prints, print.offset, {}, &RecordPrint::offset);
  return found != prints.end() && found->offset == print.offset && found->content == print.content;
}

}  // namespace

Result<Offset> SuccessorSearch::read(Bytes local, Bytes source, Offset from, Offset source_end) {
  source_end_ = source_end;
  const Result<Offset> end =
      from < bounds_.local_end ? read_both(local, source, from) : read_successors(source, from);
  if (!end) return end.error();
  return verdict_ == Verdict::open ? decide(*end) : *end;
}

Result<Offset> SuccessorSearch::read_both(Bytes local, Bytes source, Offset from) {
  const Result<PrintedRange> range = print_range(local, source, from, bounds_.local_end);
  if (!range) return range.error();
  for (const bool is_local : {true, false}) {
    Log& log = is_local ? local_ : source_;
    const auto visit = [&](const BatchView& batch, const RecordView& record,
                           const RecordPrint& print) {
      const bool is_in_both = has_print(is_local ? range->source : range->local, print);
      if (is_checking_expiry_)
        check_expiry(log, is_local ? source_ : local_, batch, record, is_in_both);
      else
        add(log, batch, record, is_in_both);
    };
    const Result<Offset> end = visit_prints(is_local ? local : source, from, range->end, visit);
    if (!end) return end.error();
  }
  return range->end;
}

Result<Offset> SuccessorSearch::read_successors(Bytes source, Offset from) {
  const auto visit = [this](const BatchView& batch, const RecordView& record, const RecordPrint&) {
    add(local_, batch, record, true);
    add(source_, batch, record, true);
  };
  return visit_prints(source, from, source_end_, visit);
}

void SuccessorSearch::add(Log& log, const BatchView& batch, const RecordView& record,
                          bool is_in_both) {
  const bool is_in_doubt = !is_in_both && record.offset >= bounds_.shared_end;
  if (batch.is_control() && is_in_doubt) has_unmatched_marker_ = true;
  const UnmatchedRecords::KeyHash key = key_hash_of(record);
  log.values.on_record(batch, key, false, !is_in_both && record.value);
  log.tombstones.on_record(batch, key, false, is_in_doubt && !record.value);
}

void SuccessorSearch::check_expiry(Log& log, const Log& other, const BatchView& batch,
                                   const RecordView& record, bool is_in_both) {
  if (batch.is_control()) {
    if (log.open_in_both.erase(batch.producer_id()) > 0 && !is_in_both)
      verdict_ = Verdict::different;
    return;
  }
  if (batch.is_transactional() && is_in_both) log.open_in_both.insert(batch.producer_id());
  const UnmatchedRecords::KeyHash key = key_hash_of(record);
  if (key && record.value && other.tombstones.lacks_successor(*key, record.offset))
    verdict_ = Verdict::different;
}

Offset SuccessorSearch::decide(Offset end) {
  const auto conclude = [&](Verdict verdict) {
    verdict_ = verdict;
    return end;
  };
  for (const Log* log : {&local_, &source_})
    if (log->values.has_given_up() || log->tombstones.has_given_up())
      return conclude(Verdict::undecided);
  if (end < bounds_.local_end) return end;
  if (is_checking_expiry_) return conclude(Verdict::explained);
  if (has_unmatched_marker_ && bounds_.shared_end > bounds_.start) {
    // The marker may have committed earlier records that the other log has aborted.
    bounds_.shared_end = bounds_.start;
    local_ = source_ = Log();
    return bounds_.start;
  }
  for (const Log* log : {&local_, &source_})
    if (!log->values.is_explained() || log->tombstones.lacks_marker())
      return end < source_end_ ? end : conclude(Verdict::different);
  const bool has_tombstone =
      local_.tombstones.lacks_successor() || source_.tombstones.lacks_successor();
  if (has_tombstone && end < bounds_.source_end) return end;
  if (!has_tombstone && !has_unmatched_marker_) return conclude(Verdict::explained);
  is_checking_expiry_ = true;
  return bounds_.start;
}

}  // namespace quokka::links
