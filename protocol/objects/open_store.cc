#include "protocol/objects/open_store.h"

#include <cstdlib>

#include "protocol/base/text_parts.h"
#include "protocol/objects/file_store.h"
#include "protocol/objects/s3/s3_store.h"

namespace quokka {

Result<Duration> store_timeout_in(const StoreConfigs& configs) {
  const std::string key = std::string(kStoreKeyPrefix) + "timeout.ms";
  const auto found = configs.find(key);
  if (found == configs.end() || trimmed(found->second).empty()) return Duration::seconds(10);
  const int32_t timeout_ms = number_in<int32_t>(trimmed(found->second)).value_or(0);
  if (timeout_ms < 1) return invalid_config(key + " must be a number from 1 to 2147483647");
  return Duration::millis(timeout_ms);
}

Result<std::shared_ptr<ObjectStore>> open_object_store(const StoreConfigs& configs) {
  const auto found = configs.find(kStoreUrlKey);
  std::string url(found == configs.end() ? "" : trimmed(found->second));
  while (url.ends_with('/')) url.pop_back();
  if (url.starts_with("file:///")) {
    const std::string root = url.substr(std::string_view("file://").size());
    const Result<Duration> timeout = store_timeout_in(configs);
    if (!timeout) return timeout.error();
    return std::shared_ptr<ObjectStore>(std::make_shared<FileObjectStore>(root, *timeout));
  }
  if (url.starts_with("s3://")) {
    const Result<S3Settings> settings =
        parse_s3_settings(configs, [](const char* name) { return std::getenv(name); });
    if (!settings) return settings.error();
    return std::shared_ptr<ObjectStore>(std::make_shared<S3ObjectStore>(*settings));
  }
  // The value is not quoted, because a malformed URL may contain a password.
  return invalid_config(std::string(kStoreUrlKey) +
                        " must be s3://bucket/prefix or file:///absolute/directory");
}

}  // namespace quokka
