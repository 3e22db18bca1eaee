// DescribeLogDirs (key 35), versions 0-5, flexible from 2.
//
// 3: an error for the whole request. 4: total and usable bytes (KIP-827).
//
// Not in Kafka: tagged field 31 of the request asks for the broker's figures since a time. They are in tagged fields 30 and 31 of the answer.
// The balancer sets tagged field 29 to get the rates of the partitions that the broker leads.
// Tagged field 28 asks for the state of tiered partitions, and for the broker's access to the store.
//
// Version 5 reports whether a directory is cordoned (KIP-1066).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct DescribeLogDirsRequest {
  static constexpr const char* kName = "DescribeLogDirsRequest";
  static constexpr ApiKey kApiKey = ApiKey::DESCRIBE_LOG_DIRS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 5, kFlexibleFrom = 2;
  struct DescribableLogDirTopic {
    std::string_view topic;
    Array<PartitionIndex> partitions;
  };
  std::optional<Array<DescribableLogDirTopic>> topics = Array<DescribableLogDirTopic>();
  bool include_rates = false;
  bool include_tiering = false;
  int64_t history_after_ms = -1;  // 0 or above: the broker tells what it did since then, and nothing of its directories
};

inline void fields(Codec& c, DescribeLogDirsRequest::DescribableLogDirTopic& m) {
  c.field(m.topic, "topic");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, DescribeLogDirsRequest& m) {
  c.field(m.topics, "topics", always(), always());
  c.tag(m.include_tiering, 28, "include_tiering", since(2).or_dropped());
  c.tag(m.include_rates, 29, "include_rates", since(2).or_dropped());
  c.tag(m.history_after_ms, 31, "history_after_ms", since(2).or_dropped());
}

struct DescribeLogDirsResponse {
  static constexpr const char* kName = "DescribeLogDirsResponse";
  static constexpr ApiKey kApiKey = ApiKey::DESCRIBE_LOG_DIRS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 5, kFlexibleFrom = 2;
  struct DescribeLogDirsResult {
    struct DescribeLogDirsTopic {
      struct DescribeLogDirsPartition {
        PartitionIndex partition_index;
        int64_t partition_size = 0;
        int64_t offset_lag = 0;
        bool is_future_key = false;
        int64_t bytes_in = 0, bytes_out = 0;  // per second
        // These are -1 unless the partition is tiered. Only the leader reports the last two.
        int64_t remote_only_offsets = -1;  // between the log start offset and the local one
        int64_t remote_size = -1;
        int64_t upload_lag_bytes = -1;
        std::string_view tiering_error{};
        bool is_recalling = false;  // the replica has applied quokka.remote.recall
        // These are set for a log that no replica uses, so that a restore can assign it again.
        TopicId unassigned_topic_id{};
        LeaderEpoch unassigned_last_epoch{};
        Offset unassigned_log_end{};
      };
      std::string_view name;
      Array<DescribeLogDirsPartition> partitions;
    };
    ErrorCode error_code = ErrorCode::NONE;
    std::string_view log_dir;
    Array<DescribeLogDirsTopic> topics;
    int64_t total_bytes = -1;
    int64_t usable_bytes = -1;
    bool is_cordoned = false;
  };
  struct TopicRate {
    std::string_view topic;
    double records = 0;  // a second
    double bytes = 0;
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::NONE;
  Array<DescribeLogDirsResult> results;
  bool has_rates = false;  // the broker knows `include_rates`, and so has the balancer's throttle
  int8_t store_access = 0;  // a StoreAccess; Kafka and earlier releases leave it unknown
  Array<TopicRate> busiest_topics;
  Bytes history;  // JSON, so that brokers of different versions can tell each other different figures
};

inline void fields(Codec& c, DescribeLogDirsResponse::DescribeLogDirsResult::DescribeLogDirsTopic::DescribeLogDirsPartition& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.partition_size, "partition_size");
  c.field(m.offset_lag, "offset_lag");
  c.field(m.is_future_key, "is_future_key");
  c.tag(m.unassigned_topic_id, 20, "unassigned_topic_id", since(2).or_dropped());
  c.tag(m.unassigned_last_epoch, 21, "unassigned_last_epoch", since(2).or_dropped());
  c.tag(m.unassigned_log_end, 22, "unassigned_log_end", since(2).or_dropped());
  c.tag(m.is_recalling, 25, "is_recalling", since(2).or_dropped());
  c.tag(m.remote_only_offsets, 26, "remote_only_offsets", since(2).or_dropped());
  c.tag(m.remote_size, 27, "remote_size", since(2).or_dropped());
  c.tag(m.upload_lag_bytes, 28, "upload_lag_bytes", since(2).or_dropped());
  c.tag(m.tiering_error, 29, "tiering_error", since(2).or_dropped());
  c.tag(m.bytes_in, 30, "bytes_in", since(2).or_dropped());
  c.tag(m.bytes_out, 31, "bytes_out", since(2).or_dropped());
}
inline void fields(Codec& c, DescribeLogDirsResponse::DescribeLogDirsResult::DescribeLogDirsTopic& m) {
  c.field(m.name, "name");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, DescribeLogDirsResponse::DescribeLogDirsResult& m) {
  c.field(m.error_code, "error_code");
  c.field(m.log_dir, "log_dir");
  c.field(m.topics, "topics");
  c.field(m.total_bytes, "total_bytes", since(4).or_dropped());
  c.field(m.usable_bytes, "usable_bytes", since(4).or_dropped());
  c.field(m.is_cordoned, "is_cordoned", since(5).or_dropped());
}
inline void fields(Codec& c, DescribeLogDirsResponse::TopicRate& m) {
  c.field(m.topic, "topic");
  c.field(m.records, "records");
  c.field(m.bytes, "bytes");
}
inline void fields(Codec& c, DescribeLogDirsResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.error_code, "error_code", since(3).or_dropped());
  c.field(m.results, "results");
  c.tag(m.store_access, 28, "store_access", since(2).or_dropped());
  c.tag(m.has_rates, 29, "has_rates", since(2).or_dropped());
  c.tag(m.busiest_topics, 30, "busiest_topics", since(2).or_dropped());
  c.tag(m.history, 31, "history", since(2).or_dropped());
}

}  // namespace quokka
