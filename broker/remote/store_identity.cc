#include "broker/remote/store_identity.h"

#include <fmt/core.h>

#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"

namespace quokka {

void StoreIdentity::expect(const StoreMarker& marker) {
  const MutexLock lock(mutex_);
  expected_ = marker;
}

Result<std::optional<StoreMarker>> StoreIdentity::read_marker() {
  const auto object = store_.get(remote_layout::kMarkerKey, kRemoteDocumentBytesMax);
  if (!object) return object.error();
  if (!*object) return std::optional<StoreMarker>();
  const Result<StoreMarker> marker =
      parse_store_marker(object_url(store_, remote_layout::kMarkerKey), (*object)->content);
  if (!marker) return invalid_config(marker.error().message);
  if (marker->cluster_id == cluster_id_) return std::optional(*marker);
  return invalid_config(fmt::format(
      "{} belongs to the cluster {}, but this is the cluster {}. A new cluster needs its own "
      "quokka.remote.storage.url, or `quokka remote restore --take-over` if the other one is gone. "
      "If this cluster has used the store before, the other one has taken it over",
      store_.url(), marker->cluster_id, cluster_id_));
}

Status StoreIdentity::check() {
  Status status = check_marker();
  if (status && probe_ == Probe::pending) status = probe();
  return status.code() == kStoreFull ? Status() : status;
}

Status StoreIdentity::check_writable() {
  const Status status = check_marker();
  return status ? probe() : status;
}

Status StoreIdentity::check_marker() {
  const std::optional<StoreMarker> expected = [this] {
    const MutexLock lock(mutex_);
    return expected_;
  }();
  if (!expected)
    return Error{ErrorCode::NETWORK_EXCEPTION, "the identity of the store is not known yet"};
  const auto marker = read_marker();
  if (!marker) return marker.error();
  if (*marker == expected) return {};
  return invalid_config(fmt::format(
      "{} is not this cluster's store: its identity marker {} {}. Check "
      "quokka.remote.storage.url, and that a shared directory is mounted on every broker. To start "
      "again with an empty store while no topic is tiered, delete the znode {}",
      store_.url(), remote_layout::kMarkerKey, *marker ? "has another store id" : "is missing",
      remote_layout::kStoreZnode));
}

Status StoreIdentity::probe() {
  Probe before = probe_;
  if (before == Probe::passed) return {};
  Status status = run_probe_(store_);
  if (status) {
    probe_ = Probe::passed;
  } else {
    // Another thread's probe may have passed meanwhile.
    probe_.compare_exchange_strong(
        before, status.code() == kStoreFull ? Probe::found_full : Probe::pending);
  }
  return status;
}

Result<StoreMarker> StoreIdentity::establish(Random& random) {
  auto marker = read_marker();
  if (!marker) return marker.error();
  // The cluster must not bind itself to a store that it cannot use. A full store that has the
  // cluster's marker is the exception, because only deletions can make room in it.
  if (const Status usable = probe(); !usable && !(*marker && usable.code() == kStoreFull))
    return usable.error();
  if (!*marker) {
    const uint64_t high = random.next();
    const std::string content =
        encode_store_marker({Uuid::from_random(high, random.next()), cluster_id_});
    if (const auto written = store_.put_if(remote_layout::kMarkerKey, bytes_of(content), "");
        !written)
      return written.error();
    marker = read_marker();
  }
  if (!marker) return marker.error();
  if (!*marker)
    return Error{ErrorCode::NETWORK_EXCEPTION, "another broker is writing the identity marker"};
  return **marker;
}

}  // namespace quokka
