// Calls of an object store that return text, so that a failed expectation shows the error.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "protocol/objects/object_store.h"

namespace quokka::test {

using ObjectKeys = std::vector<std::string>;

// "CODE: message", or "" after a success.
template <class T>
std::string error_text(const Result<T>& result) {
  return result ? "" : std::string(name(result.code())) + ": " + result.error().message;
}

inline Status put_text(ObjectStore& store, const std::string& key, std::string_view text) {
  return store.put(key, body_of(bytes_of(text)));
}

// The content, "absent", or the error.
inline std::string object_text(ObjectStore& store, const std::string& key) {
  const auto object = store.get(key, 1 << 20);
  if (!object) return error_text(object);
  return *object ? (*object)->content : "absent";
}

inline std::string range_text(ObjectStore& store, const std::string& key, int64_t position,
                              size_t bytes) {
  std::string text(bytes, '?');
  const auto found = store.read(key, position, {reinterpret_cast<uint8_t*>(text.data()), bytes});
  if (!found) return error_text(found);
  return *found ? text : "absent";
}

// An error is the last element.
inline ObjectKeys listed_keys(ObjectStore& store, const ListQuery& query) {
  ObjectKeys keys;
  const Status status = store.list(query, [&keys](const ListedObject& object) {
    keys.push_back(object.key);
    return true;
  });
  if (!status) keys.push_back(error_text(status));
  return keys;
}

inline ObjectKeys unfinished_uploads(ObjectStore& store, const std::string& folder) {
  ObjectKeys keys;
  const Status status = store.abort_uploads(folder, [&keys](const std::string& key) {
    keys.push_back(key);
    return false;
  });
  std::ranges::sort(keys);
  if (!status) keys.push_back(error_text(status));
  return keys;
}

// Calls each method once, with the key or with the folder of that name.
inline std::vector<std::string> errors_of_all_calls(ObjectStore& store, const std::string& key) {
  uint8_t byte = 0;
  return {error_text(store.get(key, 10)),
          error_text(store.read(key, 0, {&byte, 1})),
          error_text(store.list({key + "/"}, [](const ListedObject&) { return true; })),
          error_text(store.abort_uploads(key + "/", [](const std::string&) { return true; })),
          error_text(store.remove({&key, 1})),
          error_text(store.put_if(key, bytes_of("x"), "")),
          error_text(put_text(store, key, "x"))};
}

}  // namespace quokka::test
