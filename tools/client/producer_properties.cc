#include "tools/client/producer_properties.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "protocol/base/text_parts.h"
#include "tools/cli/tool_properties.h"

namespace quokka {

Result<ProducerSettings> pipelined_producer_settings(const Properties& properties) {
  ProducerSettings settings;
  settings.idempotent = false;
  settings.request_bytes_max = SIZE_MAX;  // The broker checks its own limit.
  settings.batches_per_request_max = 1;
  settings.linger = {};
  settings.request_timeout = BlockingClientSettings().request_timeout;
  std::string acks = "all", compression = "none";
  set_text(properties, "acks", acks);
  set_text(properties, "compression.type", compression);
  if (acks != "all" && acks != "-1" && acks != "1" && acks != "0")
    return invalid_config("acks=" + acks + ": it must be all, 1 or 0");
  settings.acks = acks == "all" ? int16_t{-1} : *number_in<int16_t>(acks);
  const std::optional<CompressionCodec> codec = codec_named(compression);
  if (!codec)
    return invalid_config("compression.type=" + compression +
                          ": it must be none, gzip, snappy, lz4 or zstd");
  settings.compression.codec = *codec;
  int64_t batch = 16384, buffer = 32 << 20, in_flight = 5, retries = INT32_MAX;
  for (const auto& [key, least, number] :
       {std::tuple{"batch.size", 0, &batch}, std::tuple{"buffer.memory", 1, &buffer},
        std::tuple{"max.in.flight.requests.per.connection", 1, &in_flight},
        std::tuple{"retries", 0, &retries}})
    if (const Status set = set_number(properties, key, least, *number); !set) return set.error();
  for (const auto& [key, duration] :
       {std::pair{"linger.ms", &settings.linger},
        std::pair{"request.timeout.ms", &settings.request_timeout},
        std::pair{"retry.backoff.ms", &settings.retry_backoff},
        std::pair{"retry.backoff.max.ms", &settings.retry_backoff_max},
        std::pair{"delivery.timeout.ms", &settings.delivery_timeout}})
    if (const Status set = set_millis(properties, key, *duration); !set) return set.error();
  settings.retries = retries > 0 ? INT64_MAX : 0;
  settings.max_block = settings.delivery_timeout;
  settings.batch_bytes = static_cast<size_t>(batch);
  settings.buffer_bytes = static_cast<size_t>(buffer);
  settings.requests_in_flight = static_cast<int32_t>(std::min<int64_t>(in_flight, INT32_MAX));
  return settings;
}

}  // namespace quokka
