// Records of __share_group_state (KIP-932). A snapshot has the whole state of a share partition,
// and an update has the changes since the previous record.
//
// A key is its kType as an int16, followed by its fields in version 0. A value begins with its
// version. versioned.h reads and writes both.
#pragma once

#include "protocol/wire/codec.h"

namespace quokka {

struct ShareSnapshotKey {
  static constexpr const char* kName = "ShareSnapshotKey";
  static constexpr int16_t kType = 0;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
  Uuid topic_id;
  PartitionIndex partition;
};

inline void fields(Codec& c, ShareSnapshotKey& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topic_id, "topic_id");
  c.field(m.partition, "partition");
}

struct ShareSnapshotValue {
  static constexpr const char* kName = "ShareSnapshotValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct StateBatch {
    Offset first_offset{0};
    Offset last_offset{0};
    int8_t delivery_state = 0;
    int16_t delivery_count = 0;
  };
  int32_t snapshot_epoch = 0;
  int32_t state_epoch = 0;
  LeaderEpoch leader_epoch{0};
  Offset start_offset{0};
  int32_t delivery_complete_count = -1;
  int64_t create_timestamp = 0;
  int64_t write_timestamp = 0;
  Array<StateBatch> state_batches;
  std::string_view epoch_history{};  // Quokka's extension: ShareState::epoch_history
};

inline void fields(Codec& c, ShareSnapshotValue::StateBatch& m) {
  c.field(m.first_offset, "first_offset");
  c.field(m.last_offset, "last_offset");
  c.field(m.delivery_state, "delivery_state");
  c.field(m.delivery_count, "delivery_count");
}
inline void fields(Codec& c, ShareSnapshotValue& m) {
  c.field(m.snapshot_epoch, "snapshot_epoch");
  c.field(m.state_epoch, "state_epoch");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.start_offset, "start_offset");
  c.tag(m.delivery_complete_count, 0, "delivery_complete_count", always());
  c.field(m.create_timestamp, "create_timestamp");
  c.field(m.write_timestamp, "write_timestamp");
  c.field(m.state_batches, "state_batches");
  c.tag(m.epoch_history, 31, "epoch_history", always());
}

struct ShareUpdateKey {
  static constexpr const char* kName = "ShareUpdateKey";
  static constexpr int16_t kType = 1;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
  Uuid topic_id;
  PartitionIndex partition;
};

inline void fields(Codec& c, ShareUpdateKey& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topic_id, "topic_id");
  c.field(m.partition, "partition");
}

struct ShareUpdateValue {
  static constexpr const char* kName = "ShareUpdateValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct StateBatch {
    Offset first_offset{0};
    Offset last_offset{0};
    int8_t delivery_state = 0;
    int16_t delivery_count = 0;
  };
  int32_t snapshot_epoch = 0;
  LeaderEpoch leader_epoch{0};
  Offset start_offset{0};
  int32_t delivery_complete_count = -1;
  Array<StateBatch> state_batches;
  std::string_view epoch_history{};  // Quokka's extension: ShareState::epoch_history
};

inline void fields(Codec& c, ShareUpdateValue::StateBatch& m) {
  c.field(m.first_offset, "first_offset");
  c.field(m.last_offset, "last_offset");
  c.field(m.delivery_state, "delivery_state");
  c.field(m.delivery_count, "delivery_count");
}
inline void fields(Codec& c, ShareUpdateValue& m) {
  c.field(m.snapshot_epoch, "snapshot_epoch");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.start_offset, "start_offset");
  c.tag(m.delivery_complete_count, 0, "delivery_complete_count", always());
  c.field(m.state_batches, "state_batches");
  c.tag(m.epoch_history, 31, "epoch_history", always());
}

}  // namespace quokka
