// Decides at start-up which records of quokka-replicas still hold, and migrates the files that
// release 0.4.0 had in its place.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/log/checkpoints.h"
#include "broker/log/replica_file.h"

namespace quokka {

// Kafka and release 0.4.0 leave quokka-replicas alone, but delete the clean shutdown marker when
// they start, and never write this content. It therefore proves that the table is current.
inline constexpr std::string_view kCleanShutdownWithRecords =
    R"({"version":0,"brokerEpoch":-1,"quokkaReplicas":1})";

// This file exists from the end of loading until a clean shutdown. Kafka writes its checkpoint
// through the same name as soon as it has a replica, and release 0.4.0 removes it when it starts.
// After a crash, it therefore proves that neither has run here for more than a moment.
inline constexpr std::string_view kRunWitness = "replication-offset-checkpoint.tmp";

// LogDirectory owns it. One thread calls read(), and then any thread may call the other methods.
class PreviousRun {
 public:
  PreviousRun(Disk& disk, std::string directory, ReplicaFile& file)
      : disk_(disk), directory_(std::move(directory)), file_(file) {}

  // Must precede the removal of the clean shutdown marker. `start_count` includes this start.
  Status read(std::optional<int32_t> start_count);
  // True if a clean shutdown wrote the table, and no other program has run here since.
  bool closed_the_table() const { return ending_ == Ending::clean; }
  // True after a clean shutdown of Kafka, or of a release that kept no records.
  bool was_closed_by_kafka() const { return was_closed_by_kafka_; }
  // The clean shutdown ended the broker's previous run, and not an earlier one as in a snapshot.
  bool is_current() const { return is_current_; }
  // Returns the facts of a log that was loaded from `path`, and puts them into the table.
  ReplicaRecord settle(const ReplicaKey& key, const std::string& path, Offset log_end,
                       bool is_compacted) const;
  // True if Kafka or an earlier release may have changed the logs.
  bool may_be_foreign() const;
  // Writes kRunWitness. The table must have durably recorded what may_be_foreign() implies.
  void witness_this_run() const;
  void remove_witness() const;

 private:
  enum class Ending { crash, clean, clean_by_other_program };

  std::string witness_path() const { return directory_ + "/" + std::string(kRunWitness); }
  Status migrate(std::optional<int32_t>& stored_start_count);
  LogIntegrity integrity_of(const TopicPartition& partition, const ReplicaRecord& stored,
                            Offset log_end) const;

  Disk& disk_;
  const std::string directory_;
  ReplicaFile& file_;
  Ending ending_ = Ending::crash;
  bool is_current_ = false;
  bool has_witness_ = false;
  bool was_closed_by_kafka_ = false;
  bool was_damaged_ = false;
  OffsetCheckpoint old_intact_ends_;  // of release 0.4.0
};

}  // namespace quokka
