#include "broker/check/store_check.h"

#include <algorithm>
#include <string>

#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"
#include "protocol/objects/open_store.h"
#include "protocol/objects/store_probe.h"

namespace quokka {
namespace {

// A new store has no marker yet.
Status check_marker_syntax(ObjectStore& store) {
  const auto object = store.get(remote_layout::kMarkerKey, kRemoteDocumentBytesMax);
  if (!object) return object.error();
  if (!*object) return {};
  const Result<StoreMarker> marker =
      parse_store_marker(object_url(store, remote_layout::kMarkerKey), (*object)->content);
  if (!marker) return invalid_config(marker.error().message);
  return {};
}

}  // namespace

std::vector<ConfigProblem> remote_store_problems(const ConfigDraft& draft, bool probes_store) {
  const std::string url_key = kStoreUrlKey, switch_key = "remote.log.storage.system.enable";
  const bool lacks_key = std::ranges::any_of(draft.rejected, [&](const std::string& key) {
    return key.starts_with(kStoreKeyPrefix) || key == switch_key;
  });
  if (lacks_key || !draft.config.remote_store.contains(url_key)) return {};
  if (!draft.config.remote_log_storage_system_enable)
    return {config_warning(url_key, url_key + " has no effect without " + switch_key + "=true")};
  const auto store = open_object_store(draft.config.remote_store);
  if (!store) return {config_error("", store.error().message)};
  if (!probes_store) return {};
  Status probed = check_marker_syntax(**store);
  if (probed) probed = probe_store(**store);
  if (probed) return {};
  // A broker must be able to restart with a full store, because its deletions make room.
  if (probed.code() == kStoreFull)
    return {config_warning(url_key, "Remote storage is full, so its writes were not checked: " +
                                        probed.error().message)};
  if (probed.code() == ErrorCode::INVALID_CONFIG)
    return {config_error(url_key, "Remote storage cannot be used: " + probed.error().message)};
  return {config_warning(url_key, "Remote storage was not checked: " + probed.error().message)};
}

}  // namespace quokka
