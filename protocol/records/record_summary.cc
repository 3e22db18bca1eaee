#include "protocol/records/record_summary.h"

#include <algorithm>

#include "protocol/records/varint.h"

namespace quokka {
namespace {

// Skips a field that begins with its length. A negative length stands for null.
bool skip(const uint8_t*& at, const uint8_t* end, int32_t& length) {
  if (!take_varint(at, end, length)) return false;
  if (length <= 0) return true;
  if (length > end - at) return false;
  at += length;
  return true;
}

bool skip_headers(const uint8_t*& at, const uint8_t* end) {
  int32_t count = 0;
  if (!take_varint(at, end, count) || count < 0 || count > end - at) return false;
  for (int32_t i = 0; i < count; ++i) {
    int32_t key = 0, value = 0;
    if (!skip(at, end, key) || key < 0 || !skip(at, end, value)) return false;
  }
  return true;
}

}  // namespace

std::optional<RecordSummary> summarize(Bytes records, int32_t count) {
  if (count <= 0) return std::nullopt;
  RecordSummary summary{INT64_MAX, INT64_MIN, true};
  const uint8_t* at = records.data();
  const uint8_t* const end = at + records.size();
  for (int32_t i = 0; i < count; ++i) {
    int32_t length = 0, offset_delta = 0, key = 0, value = 0;
    int64_t timestamp_delta = 0;
    if (!take_varint(at, end, length) || length <= 0 || length > end - at) return std::nullopt;
    const uint8_t* const record_end = at + length;
    ++at;  // skip the attributes
    if (!take_varlong(at, record_end, timestamp_delta) ||
        !take_varint(at, record_end, offset_delta))
      return std::nullopt;
    if (!skip(at, record_end, key) || !skip(at, record_end, value) ||
        !skip_headers(at, record_end) || at != record_end)
      return std::nullopt;
    summary.least_timestamp_delta = std::min(summary.least_timestamp_delta, timestamp_delta);
    summary.largest_timestamp_delta = std::max(summary.largest_timestamp_delta, timestamp_delta);
    summary.all_have_keys = summary.all_have_keys && key >= 0;
  }
  if (at != end) return std::nullopt;
  return summary;
}

}  // namespace quokka
