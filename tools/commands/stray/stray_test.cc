#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/testing/config_files.h"
#include "protocol/records/control_record.h"
#include "protocol/records/testing/test_records.h"
#include "tools/commands/stray/stray_copy.h"
#include "tools/commands/tools.h"

namespace quokka::stray_test {
namespace {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class StrayTest : public ::testing::Test {
 protected:
  StrayTest() { fs::create_directory(path_); }

  void write(Bytes bytes) const { std::ofstream(segment_, std::ios::app) << text_of(bytes); }
  void append(std::vector<uint8_t> batch) {
    patch_base_offset(batch, Offset(next_++));
    write(batch);
  }
  void append_record(int64_t producer = -1) {
    BatchBuilder builder({.producer_id = ProducerId(producer), .is_transactional = producer >= 0});
    builder.add(1000, std::nullopt, std::nullopt);
    append(builder.build());
  }
  void append_marker(int64_t producer, ControlRecordType type) {
    append(write_end_transaction_marker(ProducerId(producer), ProducerEpoch(0), {type, 0}, 1000));
  }
  Result<StrayLog> scan(int64_t from = 0) const {
    return StrayLog::scan(*open_stray_directory(path_), Offset(from));
  }
  std::vector<int64_t> offsets(bool includes_undecided = false, int64_t from = 0) const {
    const Result<StrayLog> log = scan(from);
    std::vector<int64_t> found;
    const Status read = log->read(includes_undecided, [&](const RecordView& record) {
      found.push_back(record.offset.value);
      return Status();
    });
    EXPECT_TRUE(read.ok());
    EXPECT_EQ(log->selected(includes_undecided).records, std::ssize(found));
    return found;
  }

  const ConfigFiles files_;
  const std::string suffix_ = "." + std::string(32, 'a') + "-stray";
  const std::string path_ = files_.directory() + "/a.b-c-3" + suffix_;
  std::string segment_ = path_ + "/00000000000000000000.log";
  int64_t next_ = 0;
};

TEST_F(StrayTest, MarkersInLaterSegmentsDecideTransactions) {
  append_record(1);
  append_marker(1, ControlRecordType::COMMIT);
  append_record(1);
  append_record(2);
  append_record();
  segment_ = path_ + "/00000000000000000005.log";
  append_marker(1, ControlRecordType::ABORT);
  append_marker(2, ControlRecordType::COMMIT);
  append_record(1);
  EXPECT_THAT(offsets(), ElementsAre(0, 3, 4));
  EXPECT_THAT(offsets(true), ElementsAre(0, 3, 4, 7));
  EXPECT_THAT(offsets(true, 4), ElementsAre(4, 7));
  EXPECT_EQ(scan()->summary().aborted.records, 1);
  append(write_producer_reset(1000));
  EXPECT_THAT(offsets(), ElementsAre(0, 3, 4, 7));
}

TEST_F(StrayTest, ReadsEveryCodecAndFormat) {
  const auto batches = testing::golden_batches();
  ASSERT_FALSE(batches.empty());
  for (const auto& [name, bytes] : batches) {
    fs::remove(segment_);
    write(bytes);
    ASSERT_TRUE(scan().ok()) << name;
    EXPECT_EQ(offsets(true).empty(), name.starts_with("control")) << name;
  }
}

TEST_F(StrayTest, ReportsDamageButAcceptsPreallocatedSpace) {
  append_record();
  const size_t size = fs::file_size(segment_);
  const std::string place = ".log is damaged at byte " + std::to_string(size);
  append_record();
  fs::resize_file(segment_, 4096);
  EXPECT_THAT(offsets(), ElementsAre(0, 1));
  fs::resize_file(segment_, 2 * size - 3);
  EXPECT_THAT(scan().error().message, HasSubstr(place + ": the file ends inside a batch"));
  fs::resize_file(segment_, 2 * size);
  EXPECT_THAT(scan().error().message, HasSubstr(place + ": the batch at offset 1 is corrupt"));
  EXPECT_EQ(stray_records({"--directory", path_}), 1);
  EXPECT_EQ(stray_records({"--directory", path_, "--remove", "--execute"}), 0);
}

TEST_F(StrayTest, DoesNotOverlookTheSegmentOfAnInterruptedCompaction) {
  segment_ += ".swap";
  append_record();
  ASSERT_FALSE(scan().ok());
  EXPECT_THAT(scan().error().message, HasSubstr("interrupted compaction"));
}

TEST_F(StrayTest, FailsIfASegmentGrowsAfterTheScan) {
  append_record();
  const Result<StrayLog> log = scan();
  append_record();
  EXPECT_FALSE(log->read(false, [](const RecordView&) { return Status(); }).ok());
}

TEST_F(StrayTest, RemovesOnlyStrayDirectoriesAndOnlyWithExecute) {
  const std::string live = fs::path(files_.write("t-0/x", "")).parent_path();
  fs::create_directory_symlink(live, live + suffix_);
  fs::create_directory(live + ".old-stray");
  for (const std::string& other : {live, live + suffix_, live + ".old-stray", path_ + "/..",
                                   files_.write("t-1" + suffix_, "")}) {
    EXPECT_EQ(stray_records({"--directory", other, "--remove", "--execute"}), 1) << other;
    EXPECT_TRUE(fs::exists(other)) << other;
  }
  EXPECT_EQ(stray_records({"--directory", path_, "--remove"}), 0);
  EXPECT_EQ(open_stray_directory(path_)->partition.topic, "a.b-c");
  EXPECT_EQ(stray_records({"--directory", path_ + "/", "--remove", "--execute"}), 0);
  EXPECT_FALSE(fs::exists(path_));
}

TEST(StrayCopy, WarnsOfConfigsThatChangeOrDeleteRecords) {
  StrayTarget target;
  const auto warnings = [&] { return stray_copy_warnings(target, {.oldest_ms = 1000}, {5000}); };
  target.retention_ms = 4500;
  EXPECT_THAT(warnings(), ElementsAre());
  target.retention_ms = 3500;
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("expire at once")));
  target.is_compacted = target.has_log_append_time = true;
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("overwrite"), HasSubstr("new timestamps")));
}

}  // namespace
}  // namespace quokka::stray_test
