#include "tools/cli/json_file.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/stream_parser.hpp>
#include <optional>
#include <vector>

#include "tools/cli/spelling.h"

namespace quokka {
namespace {

constexpr const char* kJsonBlanks = " \t\r\n";
constexpr size_t kShownValueBytesMax = 60;

// Columns count characters, as editors do.
std::string line_and_column(std::string_view text, size_t at) {
  size_t line = 1, column = 1;
  for (const char c : text.substr(0, at)) {
    if (c == '\n') {
      ++line;
      column = 1;
    } else if ((static_cast<uint8_t>(c) & 0xc0) != 0x80) {
      ++column;
    }
  }
  return "line " + std::to_string(line) + ", column " + std::to_string(column) + ": ";
}

std::string syntax_advice(std::string_view text, size_t at) {
  const std::string_view rest = text.substr(at);
  const size_t last = text.substr(0, at).find_last_not_of(kJsonBlanks);
  const char before = last == std::string_view::npos ? ' ' : text[last];
  if (rest.empty()) return before == ' ' ? ". The file is empty" : ". A bracket is not closed";
  if (before == ',' && (rest.front() == ']' || rest.front() == '}'))
    return ". Remove the comma before this bracket";
  if (rest.front() == '\'' || rest.starts_with("\u201c") || rest.starts_with("\u201e"))
    return ". Use straight double quotes";
  if (rest.front() == '/' || rest.front() == '#') return ". JSON has no comments";
  if ((rest.front() == '"' || rest.front() == '{') && before != ',' && before != ':')
    return ". A comma or a colon may be missing before this";
  return "";
}

// One step from an object or an array to a value in it.
struct JsonStep {
  std::optional<std::string_view> key;
  size_t index = 0;
};

// The parser limits the depth of the recursion.
bool find_json_path(const boost::json::value& from, const boost::json::value& wanted,
                    std::vector<JsonStep>& path) {
  if (&from == &wanted) return true;
  const size_t depth = path.size();
  path.emplace_back();
  if (const boost::json::object* const object = from.if_object()) {
    for (const auto& member : *object) {
      path[depth].key = std::string_view(member.key().data(), member.key().size());
      if (find_json_path(member.value(), wanted, path)) return true;
    }
  } else if (const boost::json::array* const array = from.if_array()) {
    for (; path[depth].index < array->size(); ++path[depth].index)
      if (find_json_path((*array)[path[depth].index], wanted, path)) return true;
  }
  path.pop_back();
  return false;
}

// Returns where the value at `step` begins, in the valid object or array that begins at `start`.
// The parser keeps no positions. Returns `start` if the key is spelled with escapes.
size_t start_of_json_child(std::string_view text, size_t start, const JsonStep& step) {
  size_t found = start, index = 0;
  std::string_view last_string;
  int depth = 0;
  for (size_t at = start; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') {
      const size_t first = at + 1;
      for (++at; text[at] != '"'; ++at)
        if (text[at] == '\\') ++at;
      last_string = text.substr(first, at - first);
    }
    if (c == '{' || c == '[') ++depth;
    if ((c == '}' || c == ']') && --depth == 0) break;
    if (depth != 1) continue;
    const bool is_next = step.key ? c == ':' && last_string == *step.key
                                  : (at == start || c == ',') && index++ == step.index;
    if (is_next) found = text.find_first_not_of(kJsonBlanks, at + 1);
  }
  return found;
}

std::string shown_json(const boost::json::value& value) {
  if (value.is_object()) return "an object";
  if (value.is_array()) return "an array";
  if (value.is_double()) return "a floating-point number";
  const std::string text = boost::json::serialize(value);
  return text.size() <= kShownValueBytesMax ? text : "a long string";
}

}  // namespace

Result<JsonFile> JsonFile::parse(std::string text) {
  boost::json::stream_parser parser;
  boost::system::error_code failure;
  const size_t at = std::min(parser.write(text.data(), text.size(), failure), text.size());
  if (!failure) parser.finish(failure);
  if (failure)
    return invalid_request(line_and_column(text, at) + "The input string is not a valid JSON: " +
                           failure.message() + syntax_advice(text, at));
  JsonFile file(std::move(text), std::make_shared<const boost::json::value>(parser.release()));
  if (!file.root().is_object())
    return file.wrong(file.root(), "must be an object, not " + shown_json(file.root()));
  const boost::json::value* const version = file.root().get_object().if_contains("version");
  if (version != nullptr && *version != 1)
    return file.mistake_at(
        *version, "Not supported version field value " + shown_json(*version) + ": it must be 1");
  return file;
}

Result<const boost::json::value*> JsonFile::field(const boost::json::value& object,
                                                  const char* key) const {
  if (!object.is_object()) return wrong(object, "must be an object, not " + shown_json(object));
  if (const boost::json::value* const value = object.get_object().if_contains(key)) return value;
  std::vector<std::string_view> present;
  for (const auto& member : object.get_object())
    present.emplace_back(member.key().data(), member.key().size());
  const std::string similar(nearest_spelling(key, present));
  return wrong(object, "needs the field \"" + std::string(key) + "\"" +
                           (similar.empty() ? "" : "; is \"" + similar + "\" a misspelling?"));
}

Result<const boost::json::array*> JsonFile::array(const boost::json::value& object,
                                                  const char* key) const {
  const auto value = field(object, key);
  if (!value) return value.error();
  if (const boost::json::array* const elements = (*value)->if_array()) return elements;
  return wrong(**value, "must be an array, not " + shown_json(**value));
}

Result<std::string> JsonFile::text(const boost::json::value& object, const char* key) const {
  const auto value = field(object, key);
  return value ? text(**value) : value.error();
}

Result<int64_t> JsonFile::integer(const boost::json::value& object, const char* key, int64_t min,
                                  int64_t max) const {
  const auto value = field(object, key);
  return value ? integer(**value, min, max) : value.error();
}

Result<TopicPartition> JsonFile::partition(const boost::json::value& object) const {
  Result<std::string> topic = text(object, "topic");
  if (!topic) return topic.error();
  const Result<int64_t> index = integer(object, "partition", 0, INT32_MAX);
  if (!index) return index.error();
  return TopicPartition{*std::move(topic), PartitionIndex(static_cast<int32_t>(*index))};
}

Result<std::string> JsonFile::text(const boost::json::value& value) const {
  if (!value.is_string()) return wrong(value, "must be a string, not " + shown_json(value));
  return std::string(value.get_string());
}

Result<int64_t> JsonFile::integer(const boost::json::value& value, int64_t min, int64_t max) const {
  if (!value.is_int64()) return wrong(value, "must be an integer, not " + shown_json(value));
  if (value.get_int64() >= min && value.get_int64() <= max) return value.get_int64();
  return wrong(value, "must be from " + std::to_string(min) + " to " + std::to_string(max) +
                          ", not " + shown_json(value));
}

Error JsonFile::mistake_at(const boost::json::value& value, const std::string& message) const {
  std::vector<JsonStep> path;
  find_json_path(root(), value, path);
  size_t at = text_.find_first_not_of(kJsonBlanks);
  for (const JsonStep& step : path) {
    const size_t child = start_of_json_child(text_, at, step);
    if (std::exchange(at, child) == child) break;
  }
  return invalid_request(line_and_column(text_, at) + message);
}

Error JsonFile::wrong(const boost::json::value& value, const std::string& predicate) const {
  std::vector<JsonStep> path;
  find_json_path(root(), value, path);
  std::string subject;
  for (const JsonStep& step : path)
    subject += step.key ? (subject.empty() ? "" : ".") + std::string(*step.key)
                        : "[" + std::to_string(step.index) + "]";
  return mistake_at(value, (subject.empty() ? "the file" : subject) + " " + predicate);
}

}  // namespace quokka
