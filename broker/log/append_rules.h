// Turns a topic's config into the rules by which a batch is validated and compressed.
#pragma once

#include "broker/log/log_config.h"
#include "protocol/records/validate.h"

namespace quokka {

// The limits on timestamps protect a topic from the clocks of clients. They do not apply to records
// that the broker writes itself, such as those of a journal and dead letters.
enum class RecordAuthor { client, broker };

inline AppendRules append_rules(const LogConfig& config, RecordAuthor author) {
  AppendRules rules;
  if (config.compression) {
    const CompressionCodec codec = *config.compression;
    const int32_t level = codec == CompressionCodec::GZIP  ? config.gzip_level
                          : codec == CompressionCodec::LZ4 ? config.lz4_level
                                                           : config.zstd_level;
    rules.compression = Compression{codec, level};
  }
  rules.timestamp_type = config.timestamp_type;
  if (author == RecordAuthor::client) {
    rules.timestamp_before_max_ms = config.timestamp_before_max_ms;
    rules.timestamp_after_max_ms = config.timestamp_after_max_ms;
  }
  rules.compacted = config.cleanup_compact;
  rules.batch_bytes_max = config.max_message_bytes;
  return rules;
}

}  // namespace quokka
