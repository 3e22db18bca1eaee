#include "protocol/objects/open_store.h"

#include <cstdlib>

#include "protocol/base/text_parts.h"
#include "protocol/objects/file_store.h"
#include "protocol/objects/s3/s3_store.h"

namespace quokka {

Result<std::shared_ptr<ObjectStore>> open_object_store(const StoreConfigs& configs) {
  const auto found = configs.find(kStoreUrlKey);
  std::string url(found == configs.end() ? "" : trimmed(found->second));
  while (url.ends_with('/')) url.pop_back();
  if (url.starts_with("file:///")) {
    const std::string root = url.substr(std::string_view("file://").size());
    return std::shared_ptr<ObjectStore>(std::make_shared<FileObjectStore>(root));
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
