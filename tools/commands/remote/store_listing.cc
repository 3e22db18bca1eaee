#include "tools/commands/remote/store_listing.h"

#include <algorithm>

#include "protocol/base/untrusted_text.h"
#include "tools/cli/local_time.h"
#include "tools/cli/text_columns.h"

namespace quokka {
namespace {

std::vector<std::string> listing_row(int32_t index, const Manifest& manifest) {
  int64_t newest = -1;
  for (const RemotePage& page : manifest.pages) newest = std::max(newest, page.max_timestamp);
  for (const RemoteSegment& each : manifest.segments) newest = std::max(newest, each.max_timestamp);
  return {std::to_string(index),
          std::to_string(manifest.start.value),
          std::to_string(manifest.end.value),
          std::to_string(manifest.segment_count()),
          std::to_string(manifest.bytes()),
          newest < 0 ? "-" : local_time({newest}, "%Y-%m-%dT%H:%M:%S%z"),
          std::to_string(manifest.superseded.size())};
}

}  // namespace

Status list_store(ObjectStore& store, const TopicSelection& selection, std::ostream& out) {
  const Result<VersionedMarker> owner = read_store_marker(store);
  if (!owner) return owner.error();
  const auto topics = read_catalog(store, selection);
  if (!topics) return topics.error();
  out << "The store " << store.url() << " belongs to the cluster "
      << escape_controls(owner->marker.cluster_id) << ".\n";
  if (topics->empty()) out << "It has no topics.\n";

  std::vector<TextColumn> columns;
  for (const std::string_view title : {"PARTITION", "START-OFFSET", "END-OFFSET", "SEGMENTS",
                                       "BYTES", "NEWEST-TIMESTAMP", "SUPERSEDED"})
    columns.push_back({std::string(title), title.size(), true});
  Status status;
  for (const CatalogTopic& topic : *topics) {
    const auto report = [&](const Error& error) {
      out << escape_controls(error.message) << "\n";
      // A topic that is being created or deleted lacks topic.json, and other documents too.
      if (error.code != kMissingObject || topic.document)
        status = Error{error.code, error.message + ". Run quokka remote verify"};
    };
    out << "\nTopic " << topic.name << ", id " << topic.id;
    if (topic.document) out << ", replication factor " << topic.document->replication_factor;
    out << "\n";
    if (!topic.document) report(topic.document.error());
    if (topic.is_untiered()) out << kUntiered << "\n";
    std::vector<std::vector<std::string>> rows;
    for (int32_t index = 0; index < topic.partitions; ++index) {
      const Result<StoredManifest> stored = read_required_manifest(store, topic.folder(index));
      if (stored.code() == ErrorCode::NETWORK_EXCEPTION) return stored.error();
      if (stored)
        rows.push_back(listing_row(index, stored->manifest));
      else
        report(stored.error());
    }
    out << text_of_columns(columns, rows) << std::flush;
  }
  return status;
}

}  // namespace quokka
