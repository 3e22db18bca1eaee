// Records of __consumer_offsets that hold a share group (KIP-932), with key types 10 to 15.
//
// A key is its kType as an int16, followed by its fields in version 0. A value begins with its
// version. versioned.h reads and writes both.
#pragma once

#include "protocol/wire/codec.h"

namespace quokka {

struct ShareGroupMemberMetadataKey {
  static constexpr const char* kName = "ShareGroupMemberMetadataKey";
  static constexpr int16_t kType = 10;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
  std::string_view member_id;
};

inline void fields(Codec& c, ShareGroupMemberMetadataKey& m) {
  c.field(m.group_id, "group_id");
  c.field(m.member_id, "member_id");
}

struct ShareGroupMemberMetadataValue {
  static constexpr const char* kName = "ShareGroupMemberMetadataValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  std::optional<std::string_view> rack_id = std::string_view();
  std::string_view client_id;
  std::string_view client_host;
  Array<std::string_view> subscribed_topic_names;
};

inline void fields(Codec& c, ShareGroupMemberMetadataValue& m) {
  c.field(m.rack_id, "rack_id", always(), always());
  c.field(m.client_id, "client_id");
  c.field(m.client_host, "client_host");
  c.field(m.subscribed_topic_names, "subscribed_topic_names");
}

struct ShareGroupMetadataKey {
  static constexpr const char* kName = "ShareGroupMetadataKey";
  static constexpr int16_t kType = 11;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
};

inline void fields(Codec& c, ShareGroupMetadataKey& m) { c.field(m.group_id, "group_id"); }

struct ShareGroupMetadataValue {
  static constexpr const char* kName = "ShareGroupMetadataValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  int32_t epoch = 0;
  int64_t metadata_hash = 0;
};

inline void fields(Codec& c, ShareGroupMetadataValue& m) {
  c.field(m.epoch, "epoch");
  c.field(m.metadata_hash, "metadata_hash");
}

struct ShareGroupTargetAssignmentMetadataKey {
  static constexpr const char* kName = "ShareGroupTargetAssignmentMetadataKey";
  static constexpr int16_t kType = 12;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
};

inline void fields(Codec& c, ShareGroupTargetAssignmentMetadataKey& m) {
  c.field(m.group_id, "group_id");
}

struct ShareGroupTargetAssignmentMetadataValue {
  static constexpr const char* kName = "ShareGroupTargetAssignmentMetadataValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  int32_t assignment_epoch = 0;
  int64_t assignment_timestamp = 0;
};

inline void fields(Codec& c, ShareGroupTargetAssignmentMetadataValue& m) {
  c.field(m.assignment_epoch, "assignment_epoch");
  c.tag(m.assignment_timestamp, 0, "assignment_timestamp", always());
}

struct ShareGroupTargetAssignmentMemberKey {
  static constexpr const char* kName = "ShareGroupTargetAssignmentMemberKey";
  static constexpr int16_t kType = 13;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
  std::string_view member_id;
};

inline void fields(Codec& c, ShareGroupTargetAssignmentMemberKey& m) {
  c.field(m.group_id, "group_id");
  c.field(m.member_id, "member_id");
}

struct ShareGroupTargetAssignmentMemberValue {
  static constexpr const char* kName = "ShareGroupTargetAssignmentMemberValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct TopicPartition {
    Uuid topic_id;
    Array<PartitionIndex> partitions;
  };
  Array<TopicPartition> topic_partitions;
};

inline void fields(Codec& c, ShareGroupTargetAssignmentMemberValue::TopicPartition& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareGroupTargetAssignmentMemberValue& m) {
  c.field(m.topic_partitions, "topic_partitions");
}

struct ShareGroupCurrentMemberAssignmentKey {
  static constexpr const char* kName = "ShareGroupCurrentMemberAssignmentKey";
  static constexpr int16_t kType = 14;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
  std::string_view member_id;
};

inline void fields(Codec& c, ShareGroupCurrentMemberAssignmentKey& m) {
  c.field(m.group_id, "group_id");
  c.field(m.member_id, "member_id");
}

struct ShareGroupCurrentMemberAssignmentValue {
  static constexpr const char* kName = "ShareGroupCurrentMemberAssignmentValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct TopicPartitions {
    Uuid topic_id;
    Array<PartitionIndex> partitions;
  };
  int32_t member_epoch = 0;
  int32_t previous_member_epoch = 0;
  int8_t state = 0;
  Array<TopicPartitions> assigned_partitions;
};

inline void fields(Codec& c, ShareGroupCurrentMemberAssignmentValue::TopicPartitions& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareGroupCurrentMemberAssignmentValue& m) {
  c.field(m.member_epoch, "member_epoch");
  c.field(m.previous_member_epoch, "previous_member_epoch");
  c.field(m.state, "state");
  c.field(m.assigned_partitions, "assigned_partitions");
}

struct ShareGroupStatePartitionMetadataKey {
  static constexpr const char* kName = "ShareGroupStatePartitionMetadataKey";
  static constexpr int16_t kType = 15;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
};

inline void fields(Codec& c, ShareGroupStatePartitionMetadataKey& m) {
  c.field(m.group_id, "group_id");
}

struct ShareGroupStatePartitionMetadataValue {
  static constexpr const char* kName = "ShareGroupStatePartitionMetadataValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct TopicPartitionsInfo {
    Uuid topic_id;
    std::string_view topic_name;
    Array<PartitionIndex> partitions;
  };
  struct TopicInfo {
    Uuid topic_id;
    std::string_view topic_name;
  };
  Array<TopicPartitionsInfo> initializing_topics;
  Array<TopicPartitionsInfo> initialized_topics;
  Array<TopicInfo> deleting_topics;
};

inline void fields(Codec& c, ShareGroupStatePartitionMetadataValue::TopicPartitionsInfo& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.topic_name, "topic_name");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareGroupStatePartitionMetadataValue::TopicInfo& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.topic_name, "topic_name");
}
inline void fields(Codec& c, ShareGroupStatePartitionMetadataValue& m) {
  c.field(m.initializing_topics, "initializing_topics");
  c.field(m.initialized_topics, "initialized_topics");
  c.field(m.deleting_topics, "deleting_topics");
}

}  // namespace quokka
