#include "coord/znodes/json.h"

#include <fmt/core.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <limits>

#include "protocol/base/text_encoding.h"
#include "protocol/base/text_parts.h"

namespace quokka::znodes {
namespace {

uint32_t spread_hash(std::string_view text) {
  const auto hash = static_cast<uint32_t>(java_hash(text));
  return hash ^ (hash >> 16);
}

struct Hashed {
  uint32_t bucket;
  int32_t hash;  // orders within a bucket; equal ones keep their order
  std::string key;
};

std::vector<std::string> in_bucket_order(std::vector<std::string> keys, uint32_t buckets, bool sorted_buckets) {
  std::vector<Hashed> hashed;
  hashed.reserve(keys.size());
  for (std::string& key : keys) {
    const uint32_t hash = spread_hash(key);
    hashed.push_back({hash & (buckets - 1), sorted_buckets ? static_cast<int32_t>(hash) : 0, std::move(key)});
  }
  std::stable_sort(hashed.begin(), hashed.end(), [](const Hashed& a, const Hashed& b) {
    return a.bucket != b.bucket ? a.bucket < b.bucket : a.hash < b.hash;
  });
  keys.clear();
  for (Hashed& each : hashed) keys.push_back(std::move(each.key));
  return keys;
}

const boost::json::array kNoElements;
const boost::json::object kNoFields;

}  // namespace

JsonReader::JsonReader(std::string_view path, std::string_view text, const char* kind) : kind_(kind), path_(path) {
  root_ = std::make_shared<const JsonValue>(boost::json::object_kind);
  if (text.size() > kJsonBytesMax) {
    fail("", "larger than " + std::to_string(kJsonBytesMax) + " bytes");
    return;
  }
  boost::json::error_code problem;
  JsonValue parsed = boost::json::parse(boost::json::string_view(text.data(), text.size()), problem);
  if (problem) {
    fail("", "not JSON: " + problem.message());
  } else if (!parsed.is_object()) {
    fail("", "not a JSON object");
  } else {
    root_ = std::make_shared<const JsonValue>(std::move(parsed));
  }
}

void JsonReader::fail(std::string_view field, std::string_view what) {
  if (error_) return;
  std::string message = std::string(kind_) + " " + path_;
  if (!field.empty()) message += ", field '" + std::string(field) + "'";
  error_ = Error{ErrorCode::UNKNOWN_SERVER_ERROR, message + ": " + std::string(what)};
}

const JsonValue* JsonReader::find(const JsonValue& object, std::string_view key) {
  const auto* fields = object.if_object();
  if (fields == nullptr) {
    fail(key, "its parent is not an object");
    return nullptr;
  }
  const JsonValue* found = fields->if_contains(key);
  return found == nullptr || found->is_null() ? nullptr : found;
}

int64_t JsonReader::integer(const JsonValue& object, std::string_view key, int64_t min, int64_t max, std::optional<int64_t> absent) {
  const JsonValue* found = find(object, key);
  if (found == nullptr) {
    if (!absent) fail(key, "missing");
    return absent.value_or(0);
  }
  const auto* number = found->if_int64();
  if (number == nullptr) {
    fail(key, "not an integer");
  } else if (*number < min || *number > max) {
    fail(key, std::to_string(*number) + " is out of range");
  } else {
    return *number;
  }
  return 0;
}

int32_t JsonReader::int32(const JsonValue& object, std::string_view key, std::optional<int32_t> absent) {
  using Limits = std::numeric_limits<int32_t>;
  return static_cast<int32_t>(integer(object, key, Limits::min(), Limits::max(), absent));
}

int64_t JsonReader::quoted_integer(const JsonValue& object, std::string_view key, std::optional<int64_t> absent) {
  const JsonValue* found = find(object, key);
  const auto* text = found == nullptr ? nullptr : found->if_string();
  if (text == nullptr) {
    using Limits = std::numeric_limits<int64_t>;
    return integer(object, key, Limits::min(), Limits::max(), absent);
  }
  const std::optional<int64_t> number = number_in(*text);
  if (!number) fail(key, "'" + std::string(*text) + "' is not an integer");
  return number.value_or(0);
}

std::string JsonReader::string(const JsonValue& object, std::string_view key, std::optional<std::string> absent) {
  const JsonValue* found = find(object, key);
  if (found == nullptr) {
    if (!absent) fail(key, "missing");
    return absent.value_or("");
  }
  const auto* text = found->if_string();
  if (text != nullptr) return std::string(*text);
  fail(key, "not a string");
  return {};
}

const boost::json::array& JsonReader::array(const JsonValue& object, std::string_view key) {
  const JsonValue* found = find(object, key);
  if (found == nullptr) return kNoElements;
  if (const auto* array = found->if_array()) return *array;
  fail(key, "not an array");
  return kNoElements;
}

const boost::json::object& JsonReader::fields(const JsonValue& object, std::string_view key) {
  const JsonValue* found = find(object, key);
  if (found == nullptr) return kNoFields;
  if (const auto* fields = found->if_object()) return *fields;
  fail(key, "not an object");
  return kNoFields;
}

std::vector<int32_t> JsonReader::int32s(const JsonValue& array, std::string_view field) {
  std::vector<int32_t> numbers;
  const auto* elements = array.if_array();
  if (elements == nullptr) {
    fail(field, "not an array");
    return numbers;
  }
  for (const JsonValue& each : *elements) {
    const auto* number = each.if_int64();
    if (number == nullptr || *number != static_cast<int32_t>(*number)) {
      fail(field, "not an array of 32-bit integers");
      return {};
    }
    numbers.push_back(static_cast<int32_t>(*number));
  }
  return numbers;
}

void JsonWriter::comma() {
  if (!text_.empty() && text_.back() != '{' && text_.back() != '[' && text_.back() != ':') text_ += ',';
}

void JsonWriter::quoted(std::string_view text) {
  text_ += '"';
  for (const char c : text) {
    switch (c) {
      case '"': text_ += "\\\""; break;
      case '\\': text_ += "\\\\"; break;
      case '\b': text_ += "\\b"; break;
      case '\t': text_ += "\\t"; break;
      case '\n': text_ += "\\n"; break;
      case '\f': text_ += "\\f"; break;
      case '\r': text_ += "\\r"; break;
      default:
        if (static_cast<uint8_t>(c) < 0x20) {
          text_ += fmt::format("\\u{:04X}", static_cast<int>(c));
        } else {
          text_ += c;
        }
    }
  }
  text_ += '"';
}

void JsonWriter::key(std::string_view key) {
  comma();
  quoted(key);
  text_ += ':';
}

JsonWriter& JsonWriter::open() {
  comma();
  text_ += '{';
  return *this;
}

JsonWriter& JsonWriter::open(std::string_view name) {
  key(name);
  text_ += '{';
  return *this;
}

JsonWriter& JsonWriter::close() {
  text_ += '}';
  return *this;
}

JsonWriter& JsonWriter::open_array(std::string_view name) {
  key(name);
  text_ += '[';
  return *this;
}

JsonWriter& JsonWriter::close_array() {
  text_ += ']';
  return *this;
}

JsonWriter& JsonWriter::field(std::string_view name, int64_t value) {
  key(name);
  text_ += std::to_string(value);
  return *this;
}

JsonWriter& JsonWriter::field(std::string_view name, std::string_view value) {
  key(name);
  quoted(value);
  return *this;
}

JsonWriter& JsonWriter::null(std::string_view name) {
  key(name);
  text_ += "null";
  return *this;
}

JsonWriter& JsonWriter::element(int64_t value) {
  comma();
  text_ += std::to_string(value);
  return *this;
}

JsonWriter& JsonWriter::element(std::string_view value) {
  comma();
  quoted(value);
  return *this;
}

std::vector<std::string> in_scala_map_order(std::vector<std::string> keys) {
  // Doubles when the key to come would reach three quarters; a bucket is ordered by hash.
  uint32_t buckets = 16;
  while (keys.size() * 4 >= size_t{buckets} * 3) buckets *= 2;
  return in_bucket_order(std::move(keys), buckets, true);
}

std::vector<std::string> in_java_properties_order(std::vector<std::string> keys) {
  // A concurrent map made for 8 keys has 16 buckets, and doubles when it holds three quarters.
  uint32_t buckets = 16;
  while (keys.size() * 4 >= size_t{buckets} * 3) buckets *= 2;
  return in_bucket_order(std::move(keys), buckets, false);
}

}  // namespace quokka::znodes
