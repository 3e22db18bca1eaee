#include "broker/queues/dead_letters/given_up_records.h"

#include <utility>

#include "protocol/base/log.h"

namespace quokka {
namespace given_up_records {
namespace {

constexpr int32_t kReadBytes = 1 << 20;

class SourceRequester final : public FetchRequester {
 public:
  SourceRequester(TopicPartition source, Offset offset, Function<void(Result<GivenUpRecords>)> done)
      : source_(std::move(source)), offset_(offset), done_(std::move(done)) {}

  // The group's members were authorized when they fetched these records.
  bool may_read(std::string_view) const override { return true; }
  bool reserve_memory(size_t) override { return true; }

  void on_fetched(const FetchResult& result) override {
    FetchedPartition& partition = result.partitions.front();
    if (partition.read.error == ErrorCode::OFFSET_OUT_OF_RANGE) return skip(*partition.replica);
    if (partition.read.error != ErrorCode::NONE) return on_failed(partition.read.error);
    // Either the disk is slow, or a new leader's high watermark has not reached the offset yet.
    if (partition.read.records.bytes() == 0) return on_failed(ErrorCode::OFFSET_NOT_AVAILABLE);
    done_(GivenUpRecords{std::move(partition.read.records), offset_});
  }
  void on_failed(ErrorCode error) override {
    done_(Error{error, fmt::format("The records of {} at offset {} cannot be read: {}.",
                                   source_.str(), offset_.value, name(error))});
  }

 private:
  void skip(const Partition& replica) {
    const Partition::State log = replica.state();
    if (offset_ >= log.log_start && offset_ <= log.log_end)
      return on_failed(ErrorCode::OFFSET_NOT_AVAILABLE);
    log_warn_every(Duration::seconds(10),
                   "Skipping dead letters of {} from offset {}: the records are no longer in the "
                   "log, which now has offsets {} to {}",
                   source_, offset_, log.log_start, log.log_end);
    done_(GivenUpRecords{{}, offset_ < log.log_start ? log.log_start : Offset(INT64_MAX)});
  }

  const TopicPartition source_;
  const Offset offset_;
  Function<void(Result<GivenUpRecords>)> done_;
};

}  // namespace
}  // namespace given_up_records

void read_given_up_records(FetchReader& reader, Loop& loop, const DeadLetters& letters,
                           Offset offset, Function<void(Result<GivenUpRecords>)> done) {
  FetchContext context;
  FetchWish& wish = context.wishes.emplace_back();
  wish.topic_id = letters.source.topic_id;
  wish.partition = letters.source.partition;
  wish.fetch_offset = offset;
  wish.partition_bytes_max = given_up_records::kReadBytes;
  FetchQuery query;
  query.uses_topic_ids = true;
  query.into_memory = true;
  query.bytes_max = given_up_records::kReadBytes;
  query.deadline = query.gather_until = loop.now();
  reader.fetch(
      loop, std::move(context), query,
      std::make_shared<given_up_records::SourceRequester>(
          TopicPartition{letters.source_topic, letters.source.partition}, offset, std::move(done)));
}

}  // namespace quokka
