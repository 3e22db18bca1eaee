// Writes structs as JSON and reads them, given one list of the fields of each struct. Boost.JSON is
// slow to compile, so only sources include this header.
//
// A Schema has these static functions:
//   visit(value, f)  calls f(key, field) for each field of a struct. If it calls f(key, field,
//                    initial), the writer may omit a field that is empty or equals `initial`.
//   names(value)     returns the names of an enum's values. Without it, an enum is a number.
//   text(string)     returns a string as it is written.
#pragma once

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/base/hex_text.h"
#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace quokka::json_mapper {

namespace json = boost::json;

// Marks a string field that may hold any bytes. It is percent-encoded.
template <class String>
struct Raw {
  explicit Raw(String& field) : bytes(field) {}
  String& bytes;
};

template <class T, template <class...> class Template>
constexpr bool kIs = false;
template <template <class...> class Template, class... Arguments>
inline constexpr bool kIs<Template<Arguments...>, Template> = true;

template <class Schema, class T>
constexpr bool kHasNames = requires(T value) { Schema::names(value); };

template <class T>
bool is_default(const T& value, const T& initial) {
  if constexpr (kIs<T, std::optional>)
    return !value;
  else if constexpr (requires { value.empty(); })
    return value.empty();
  else if constexpr (std::equality_comparable<T>)
    return value == initial;
  else
    return false;
}

template <class Schema, class T>
json::value write(T& value, bool has_defaults = true) {
  using Type = std::remove_const_t<T>;
  if constexpr (std::is_integral_v<Type>) {
    return value;
  } else if constexpr (kIs<Type, Id>) {
    return value.value;
  } else if constexpr (kHasNames<Schema, Type>) {
    return json::string(Schema::names(value).at(static_cast<size_t>(value)));
  } else if constexpr (std::is_enum_v<Type>) {
    return static_cast<int>(value);
  } else if constexpr (std::is_same_v<Type, Uuid>) {
    return json::string(value.str());
  } else if constexpr (std::is_same_v<Type, std::string>) {
    return json::string(Schema::text(value));
  } else if constexpr (kIs<Type, Raw>) {
    return json::string(percent_encoded(value.bytes, "-_.:*=, "));
  } else if constexpr (kIs<Type, std::optional>) {
    return value ? write<Schema>(*value, has_defaults) : json::value();
  } else if constexpr (kIs<Type, std::set>) {
    std::vector<typename Type::value_type> elements(value.begin(), value.end());
    return write<Schema>(elements, has_defaults);
  } else if constexpr (kIs<Type, std::vector>) {
    json::array array;
    for (auto& each : value) array.push_back(write<Schema>(each, has_defaults));
    return array;
  } else if constexpr (kIs<Type, std::map>) {
    json::object object;
    for (auto& [key, each] : value) object[key] = write<Schema>(each, has_defaults);
    return object;
  } else {
    json::object object;
    Schema::visit(value, [&](const char* key, auto&& field, const auto&... initial) {
      if (has_defaults || !(is_default(field, initial) || ...))
        object[key] = write<Schema>(field, has_defaults);
    });
    return object;
  }
}

inline bool percent_decode(std::string& text) {
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      bytes += text[at];
      continue;
    }
    const std::optional<uint32_t> byte = hex_number_in(std::string_view(text).substr(at + 1, 2));
    if (!byte) return false;
    bytes += static_cast<char>(*byte);
    at += 2;
  }
  text = std::move(bytes);
  return true;
}

// Reads one document. A field that the document lacks keeps its value.
template <class Schema>
class Reader {
 public:
  // A strict reader rejects unknown keys.
  explicit Reader(bool is_strict = false) : is_strict_(is_strict) {}

  // After a failure, the keys that lead to the first invalid field, from the outermost one.
  const std::vector<std::string>& bad_path() const { return bad_path_; }

  template <class T>
  bool read(const json::value& from, T& value) {
    if constexpr (std::is_scalar_v<T> || std::is_same_v<T, Uuid> ||
                  std::is_same_v<T, std::string>) {
      return read_scalar(from, value);
    } else if constexpr (kIs<T, Id>) {
      return read_scalar(from, value.value);
    } else if constexpr (kIs<T, Raw>) {
      return read_scalar(from, value.bytes) && percent_decode(value.bytes);
    } else if constexpr (kIs<T, std::optional>) {
      return from.is_null() || read(from, value.emplace());
    } else if constexpr (kIs<T, std::vector> || kIs<T, std::set>) {
      if (!from.is_array()) return false;
      for (const json::value& each : from.get_array()) {
        typename T::value_type element{};
        if (!read(each, element)) return false;
        if constexpr (kIs<T, std::set>)
          value.insert(std::move(element));
        else
          value.push_back(std::move(element));
      }
      return true;
    } else {
      if (!from.is_object()) return false;
      for (const json::key_value_pair& each : from.get_object()) {
        if (!read_member(each.key(), each.value(), value)) return false;
      }
      return true;
    }
  }

 private:
  template <class T>
  bool read_member(std::string_view key, const json::value& from, std::map<std::string, T>& map) {
    return read(from, map[std::string(key)]);
  }

  template <class T>
  bool read_member(std::string_view key, const json::value& from, T& value) {
    bool is_valid = !is_strict_;
    Schema::visit(value, [&](std::string_view known, auto&& field, const auto&...) {
      if (known == key) is_valid = this->read(from, field);
    });
    if (!is_valid) bad_path_.emplace(bad_path_.begin(), key);
    return is_valid;
  }

  template <class T>
  static bool read_scalar(const json::value& from, T& value) {
    const auto text = from.is_string() ? std::string_view(from.get_string()) : std::string_view();
    if constexpr (std::is_same_v<T, bool>) {
      value = from.is_bool() && from.get_bool();
      return from.is_bool();
    } else if constexpr (kHasNames<Schema, T>) {
      const auto all = Schema::names(value);
      const auto found = std::ranges::find(all, text);
      if (found != all.end()) value = static_cast<T>(found - all.begin());
      return found != all.end();
    } else if constexpr (std::is_same_v<T, Uuid>) {
      const std::optional<Uuid> id = Uuid::parse(text);
      value = id.value_or(Uuid());
      return id.has_value();
    } else if constexpr (std::is_same_v<T, std::string>) {
      value = text;
      return from.is_string();
    } else {
      if (!from.is_int64() || (std::is_unsigned_v<T> && from.get_int64() < 0)) return false;
      value = static_cast<T>(from.get_int64());
      return static_cast<int64_t>(value) == from.get_int64();
    }
  }

  const bool is_strict_;
  std::vector<std::string> bad_path_;
};

}  // namespace quokka::json_mapper
