// H63 (KAFKA-12520): the process or the machine dies at any one operation of a cleaning on the disk. Whatever comes back holds exactly the latest value of
// each key, in segments that do not overlap, and can be cleaned again.
#include <set>

#include "broker/cleaner/testing/test_cleaner.h"
#include "broker/disk/testing/disk_death.h"
#include "protocol/base/testing/schedules.h"

namespace quokka {
namespace {

using testing::compacted;
using testing::CompactedLife;
using testing::Death;
using testing::DiskDeath;
using testing::KeysAndValues;
using testing::SeededRandom;

LogConfig small() {
  LogConfig config = compacted(300);
  config.delete_retention_ms = 0;  // tombstones go with the second cleaning
  return config;
}

// A log with values, tombstones and transactions on the device, once cleaned, and dirty again.
void fill(CompactedLife& life) {
  for (int i = 0; i < 14; ++i) life.put("k" + std::to_string(i % 5), std::to_string(i));
  life.remove("k1");
  life.clean();
  const auto aborted = [](int sequence, const std::string& key) {
    return testing::KeyedBatch{.records = {{key, "aborted"}}, .producer_id = ProducerId(1), .producer_epoch = ProducerEpoch(0), .base_sequence = sequence,
                               .transactional = true};
  };
  life.append(aborted(0, "k9"));
  for (int i = 20; i < 30; ++i) life.put("k" + std::to_string(i % 3 + 2), std::to_string(i));
  life.end_transaction(ProducerId(1), true);
  life.remove("k4");
  life.put("k5", "last");
  life.seal();
}

void expect_sound(CompactedLife& life, const KeysAndValues& wanted, const std::string& where) {
  KeysAndValues found = life.latest();
  found.erase("k9");  // aborted: a reader of committed records is told so
  EXPECT_EQ(found, wanted) << where;
  EXPECT_TRUE(life.names(".cleaned").empty()) << where;
  EXPECT_TRUE(life.names(".swap").empty()) << where;
  life.advance(Duration::millis(life.log().config()->file_delete_delay_ms + 1));
  EXPECT_TRUE(life.names(".deleted").empty()) << where;
  std::optional<Offset> end;
  for (const SegmentPtr& segment : *life.log().local().segments()) {
    if (end) {
      EXPECT_GE(segment->base_offset(), *end) << where;
    }
    end = segment->sealed() ? segment->seal()->next_offset : segment->base_offset();
  }
}

// The names of the operations at which it may happen, in order.
std::vector<std::string> die_at(size_t operation, Death death) {
  MemoryDisk disk;
  KeysAndValues wanted;
  std::optional<DiskDeath> dying;
  {
    CompactedLife life(disk, small());
    fill(life);
    wanted = life.latest();
    wanted.erase("k9");
    life.directories.upkeep().write_checkpoints(Checkpoint::high_watermark);
    life.directories.upkeep().flush_all();
    dying.emplace(disk, operation, death);
    auto cleaning = life.begin_cleaning();
    Result<Cleaning::State> state = Cleaning::State::going_on;
    while (state && *state == Cleaning::State::going_on) state = cleaning->step();
    // The disk of a dead process does nothing any more, so what is done after an error leaves no trace.
    dying->bury({"/a/t-0"});
  }
  CompactedLife life(disk, small());
  expect_sound(life, wanted, dying->where());
  life.put("k6", "after");
  wanted["k6"] = "after";
  for (int i = 0; i < 2; ++i) {
    life.clean();
    life.advance(Duration::seconds(120));
    expect_sound(life, wanted, dying->where() + ", cleaned again");
    life.put("k6", "after");
  }
  return dying->names();
}

TEST(CleaningCrash, H63NoOperationOfAReplacementIsTheWrongOneToDieAt) {
  for (const Death death : {Death::killed, Death::power_lost, Death::power_lost_names_kept}) {
    const std::set<std::string> died_at = testing::die_at_each(death, die_at);
    if (HasFailure()) return;
    for (const char* name : {"write", "sync", "rename", "sync_directory"}) EXPECT_TRUE(died_at.contains(name)) << name;
  }
}

// A recovery without checkpoints reads all segments, so it must keep the gaps and find no overlap.
TEST(CleaningCrash, H63AnySubsetOfTheRenamesMaySurviveAPowerFailure) {
  for (uint64_t seed = 1; seed <= 150 && !HasFailure(); ++seed) {
    SeededRandom random(seed);
    MemoryDisk disk;
    KeysAndValues wanted;
    {
      CompactedLife life(disk, small());
      // A cleaning merges the small segments that an earlier one has left.
      for (int i = 0; i < 12; ++i) life.put(i % 4 == 1 ? "kept" + std::to_string(i) : "k", std::to_string(i));
      life.clean();
      life.put("k", "last");
      life.seal();
      wanted = life.latest();
      uint64_t syncs_left = 1 + seed % 4;
      disk.set_fault([&syncs_left](const MemoryDisk::Operation& operation) {
        if (syncs_left > 0 && operation.name == "sync_directory") --syncs_left;
        return syncs_left == 0;
      });
      auto cleaning = life.begin_cleaning();
      Result<Cleaning::State> state = Cleaning::State::going_on;
      while (state && *state == Cleaning::State::going_on) state = cleaning->step();
      disk.set_fault(nullptr);
    }
    disk.lose_power_at_random(random);
    CompactedLife life(disk, small());
    expect_sound(life, wanted, "seed " + std::to_string(seed));
    for (const char* suffix : {".index", ".timeindex"}) EXPECT_TRUE(*disk.exists(life.log().local().segments()->front()->path(suffix))) << "seed " << seed;
  }
}

// Records, tombstones, cleanings, kills and losses of power as they come: the log holds the latest values that are on the device, at least.
TEST(CleaningCrash, ACompactedLogHoldsTheLatestValuesAfterKills) {
  for (uint64_t seed = 1; seed <= testing::schedules(30); ++seed) {
    SeededRandom random(seed);
    MemoryDisk disk;
    KeysAndValues wanted;
    for (int life_number = 0; life_number < 6; ++life_number) {
      {
        CompactedLife life(disk, small());
        ASSERT_EQ(life.latest(), wanted) << "seed " << seed;
        const auto rounds = 1 + random.below(4);
        for (uint64_t round = 0; round < rounds; ++round) {
          const auto records = random.below(40);
          for (uint64_t i = 0; i < records; ++i) {
            const std::string key = "k" + std::to_string(random.below(9));
            if (random.below(5) == 0) {
              life.remove(key);
              wanted.erase(key);
            } else {
              const std::string value = std::to_string(random.next());
              life.put(key, value);
              wanted[key] = value;
            }
          }
          life.seal();
          life.advance(Duration::millis(static_cast<int64_t>(random.below(100'000))));
          auto cleaning = life.begin_cleaning(50 + random.below(400), 100 + random.below(600));
          const auto steps = random.below(60);
          bool done = false;
          for (uint64_t i = 0; i < steps && !done; ++i) {
            auto state = cleaning->step();
            ASSERT_TRUE(state.ok()) << "seed " << seed << ": " << state.error().message;
            done = *state == Cleaning::State::done;
          }
          if (done) life.log().compaction().set_first_dirty(cleaning->end());
          if (!done) cleaning->abandon();
          if (done && random.below(2) == 0) {
            ASSERT_TRUE(life.directories.upkeep().checkpoint_first_dirty(life.partition).ok());
          }
          ASSERT_EQ(life.latest(), wanted) << "seed " << seed;
        }
        life.directories.upkeep().flush_all();
      }
      if (random.below(2) == 0)
        disk.kill();
      else
        disk.lose_power();
    }
  }
}

}  // namespace
}  // namespace quokka
