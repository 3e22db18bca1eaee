// A JSON file that a user wrote. Its errors are INVALID_REQUEST, and begin with the line and the
// column of the mistake. The caller adds the name of the file. PURE.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/json_object.h"
#include "protocol/base/result.h"

namespace quokka {

// All values that are passed to its methods must be root() or a part of it.
class JsonFile {
 public:
  // The text must be an object whose "version", if it has one, is 1, as in all of Kafka's tools.
  static Result<JsonFile> parse(std::string text);

  const boost::json::value& root() const { return *root_; }

  // These fail if `object` is not an object, or if the field is missing or of another type.
  Result<const boost::json::array*> array(const boost::json::value& object, const char* key) const;
  Result<std::string> text(const boost::json::value& object, const char* key) const;
  Result<int64_t> integer(const boost::json::value& object, const char* key, int64_t min,
                          int64_t max) const;
  // Reads the fields "topic" and "partition".
  Result<TopicPartition> partition(const boost::json::value& object) const;

  // The same for the elements of an array.
  Result<std::string> text(const boost::json::value& value) const;
  Result<int64_t> integer(const boost::json::value& value, int64_t min, int64_t max) const;

  Error mistake_at(const boost::json::value& value, const std::string& message) const;

 private:
  JsonFile(std::string text, std::shared_ptr<const boost::json::value> root)
      : text_(std::move(text)), root_(std::move(root)) {}

  Result<const boost::json::value*> field(const boost::json::value& object, const char* key) const;
  // The message is the path of the value, such as partitions[2].topic, followed by `predicate`.
  Error wrong(const boost::json::value& value, const std::string& predicate) const;

  std::string text_;
  std::shared_ptr<const boost::json::value> root_;
};

}  // namespace quokka
