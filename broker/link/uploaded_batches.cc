#include "broker/link/uploaded_batches.h"

#include <fmt/core.h>

#include <memory>
#include <utility>

#include "broker/fetch/fetch_reader.h"

namespace quokka::links {
namespace {

constexpr Duration kDownloadWaitMax = Duration::seconds(2);

class UploadedBatchesRequester final : public FetchRequester {
 public:
  explicit UploadedBatchesRequester(Function<void(Result<std::vector<uint8_t>>)> done)
      : done_(std::move(done)) {}

  bool may_read(std::string_view) const override { return true; }
  bool reserve_memory(size_t) override { return true; }

  void on_fetched(const FetchResult& result) override {
    const PartitionRead& read = result.partitions.front().read;
    if (read.error != ErrorCode::NONE) return on_failed(read.error);
    // A fetch has no records and no error while the object store is unavailable.
    if (read.records.buffer_bytes == 0) return on_failed(ErrorCode::REQUEST_TIMED_OUT);
    const uint8_t* first = read.records.buffer.get();
    done_(std::vector(first, first + read.records.buffer_bytes));
  }
  void on_failed(ErrorCode error) override {
    done_(Error{ErrorCode::KAFKA_STORAGE_ERROR,
                fmt::format("Its last records must be compared with the source's, but cannot be "
                            "read from remote storage ({}). Check the object store.",
                            name(error))});
  }

 private:
  Function<void(Result<std::vector<uint8_t>>)> done_;
};

}  // namespace

Async<Result<std::vector<uint8_t>>> read_uploaded_batches(FetchReader& reader, Loop& loop,
                                                          PartitionPtr replica, Offset from,
                                                          int32_t bytes_max) {
  FetchContext context;
  FetchWish& wish = context.wishes.emplace_back();
  wish.topic_id = replica->topic_id();
  wish.partition = replica->name().partition;
  wish.fetch_offset = from;
  wish.partition_bytes_max = bytes_max;
  FetchQuery query;
  query.uses_topic_ids = true;
  query.into_memory = true;
  query.bytes_min = 1;
  query.bytes_max = bytes_max;
  query.gather_until = loop.now();
  query.deadline = loop.now() + kDownloadWaitMax;
  Awaited<Result<std::vector<uint8_t>>> batches(loop);
  reader.fetch(loop, std::move(context), query,
               std::make_shared<UploadedBatchesRequester>(batches.callback()));
  co_return co_await batches;
}

}  // namespace quokka::links
