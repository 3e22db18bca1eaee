#include "tools/commands/remote/store_verification.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "coord/remote/history_choice.h"
#include "coord/remote/layout.h"
#include "coord/remote/segment_stream.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/balance/report_text.h"
#include "tools/commands/remote/store_repair.h"

namespace quokka {
namespace {

constexpr size_t kProblemsShownMax = 20;  // of one partition
// A leader lists a complete upload at once, or it uploads the segment again.
constexpr int64_t kUnlistedUploadAgeMsMax = 10 * 60'000;

// What resolves a problem.
enum class Remedy { repair, deep_repair, unarchive, find_objects, replace_upload, wait };

std::string remedy_text(Remedy remedy, const std::string& topic) {
  const std::string repair =
      "quokka remote repair --topic " + topic + " --config server.properties";
  switch (remedy) {
    case Remedy::repair:
      return "Put back the missing objects that you have, and run " + repair;
    case Remedy::deep_repair:
      return "Put back intact copies if you have any, and run " + repair + " --deep";
    case Remedy::unarchive:
      return "Move the archived objects to a storage class that can be read, and remove the "
             "lifecycle rule";
    case Remedy::find_objects:
      return "If the objects of a gap come back, run " + repair +
             ". If they are lost, verify with --accept-gaps";
    case Remedy::replace_upload:
      return "A running leader uploads the records of an unusable upload again. Otherwise put back "
             "intact objects, or give the records up with " +
             repair + " --partition N --end-offset END --accept-gaps";
    case Remedy::wait:
      break;
  }
  return "Consumers do not read superseded records, and retention removes them";
}

// Checks the checksums of a segment's objects, and the CRC and the offsets of each batch.
Status check_segment_content(ObjectStore& store, const std::string& folder,
                             const RemoteSegment& segment) {
  Status status = SegmentStream(store, folder, segment).read_batches([](const auto&, int64_t) {});
  for (const std::string_view suffix : index_suffixes(segment)) {
    if (!status) break;
    if (const auto index = read_remote_index(store, folder, segment, suffix); !index)
      status = index.error();
  }
  return status;
}

struct PartitionVerdict {
  std::string summary;
  std::vector<std::string> problems = {};
  std::set<Remedy> remedies = {};
  std::vector<std::string> notes = {};

  void add(std::string problem, Remedy remedy) {
    problems.push_back(std::move(problem));
    remedies.insert(remedy);
  }
};

// One pass over the objects of one partition. The parsers have checked that the offsets join.
class PartitionCheck {
 public:
  PartitionCheck(ObjectStore& store, const CatalogTopic& topic, int32_t index,
                 const VerifyOrder& order)
      : store_(store),
        folder_(topic.folder(index)),
        is_tiered_(!topic.is_untiered()),
        order_(order) {}

  Result<PartitionVerdict> run() {
    // The listing comes second, so that it has all objects that the manifest can list.
    const Result<StoredManifest> before = read_required_manifest(store_, folder_);
    if (!before) return before.error();
    Result<SegmentObjects> objects = list_segment_objects(store_, folder_);
    if (!objects) return objects.error();
    objects_ = *std::move(objects);
    check_manifest(before->manifest);
    for (const SupersededManifest& entry : before->manifest.superseded) check_superseded(entry);
    if (!failure_) return failure_.error();

    const Result<StoredManifest> after = read_manifest(store_, folder_);
    if (!after) return after.error();
    for (const RemoteSegment& segment : after->manifest.segments) referenced_.insert(segment.name);
    for (const RemotePage& page : after->manifest.pages) referenced_.insert(page.name);
    PartitionVerdict verdict{summary(before->manifest)};
    for (const Finding& finding : findings_)
      if (still_applies(finding, after->manifest)) verdict.add(finding.text, finding.remedy);
    report_gaps(after->manifest, verdict);
    if (after->exists()) {
      if (const Status status = report_unlisted(after->manifest, verdict); !status)
        return status.error();
    }
    for (const SupersededManifest& entry : after->manifest.superseded) {
      verdict.notes.push_back("restore --superseded " + remote_layout::name_text(entry.name) +
                              " brings back the records of a superseded manifest");
    }
    return verdict;
  }

 private:
  struct Finding {
    RemoteName object;
    std::optional<RemoteName> superseded;  // the manifest that lists it, if not the current one
    std::string text;
    Remedy remedy;
  };

  void report_gaps(const Manifest& now, PartitionVerdict& verdict) const {
    for (const OffsetSpan& gap : gaps_in(empty_segments_, now.start)) {
      std::string text = "offsets " + offsets_text({gap}) + " are missing, and consumers skip them";
      if (order_.accepts_gaps)
        verdict.notes.push_back(std::move(text));
      else
        verdict.add(std::move(text), Remedy::find_objects);
    }
  }

  // An upload that begins above the manifest's end proves that there was a later manifest.
  Status report_unlisted(const Manifest& now, PartitionVerdict& verdict) const {
    std::vector<RemoteName> later;
    std::optional<RemoteName> foreign;
    for (const auto& [key, object] : objects_) {
      const std::optional<RemoteName> name = remote_layout::parse_name(key);
      if (!name || !key.ends_with(remote_layout::kLog) || object.bytes == 0 ||
          referenced_.contains(*name) || name->end <= now.start)
        continue;
      const bool is_complete =
          objects_.contains(remote_layout::object_key(folder_, *name, remote_layout::kTimeIndex));
      const bool is_old = order_.now.ms - object.modified_ms > kUnlistedUploadAgeMsMax;
      if (!is_tiered_ || !may_continue(now, *name)) {
        if (is_old && is_complete) foreign = name;
      } else if (is_complete && (name->base > now.end || is_old)) {
        later.push_back(*name);
      }
    }
    if (foreign) {
      verdict.notes.push_back("restore --superseded " + remote_layout::name_text(*foreign) +
                              " brings back the log that ends with this unlisted upload");
    }
    return later.empty() ? Status() : report_later(now, later, verdict);
  }

  // A repair helps only if it can use one of the uploads, so they are downloaded until one is
  // intact.
  Status report_later(const Manifest& now, const std::vector<RemoteName>& later,
                      PartitionVerdict& verdict) const {
    UploadInventory inventory(store_, folder_);
    if (Status status = inventory.refresh(); !status) return status;
    for (auto name = later.rbegin(); name != later.rend(); ++name) {
      if (!inventory.find(*name).is_archived) {
        const Result<const ExaminedUpload*> upload = inventory.examine(*name);
        if (!upload && !is_damage(upload.code())) return upload.error();
        if (!upload || !(*upload)->can_end_log()) continue;
      }
      verdict.add(fmt::format("the manifest is older than the objects: it ends at offset {}, and "
                              "does not list {}",
                              now.end.value, remote_layout::name_text(*name)),
                  Remedy::repair);
      return {};
    }
    verdict.add(
        fmt::format("the manifest ends at offset {}, and the upload {}, which ends at {}, is "
                    "damaged or incomplete",
                    now.end.value, remote_layout::name_text(later.back()), later.back().end.value),
        Remedy::replace_upload);
    return {};
  }

  static bool still_applies(const Finding& finding, const Manifest& now) {
    const RemoteName& object = finding.object;
    if (finding.superseded) {
      return std::ranges::any_of(now.superseded, [&](const SupersededManifest& entry) {
        return entry.name == *finding.superseded && object.end > entry.start;
      });
    }
    if (object.end <= now.start) return false;
    return (!now.pages.empty() && object.base < now.pages.back().name.end) ||
           std::ranges::contains(now.segments, object, &RemoteSegment::name);
  }

  void note(const RemoteName& object, const std::string& text, Remedy remedy = Remedy::repair) {
    findings_.push_back({object, superseded_, superseded_ ? text + " (superseded)" : text,
                         superseded_ ? Remedy::wait : remedy});
  }
  void note_error(const RemoteName& object, const Error& error, Remedy remedy = Remedy::repair) {
    if (is_damage(error.code))
      note(object, error.message, remedy);
    else
      failure_ = error;
  }

  void check_superseded(const SupersededManifest& entry) {
    if (!failure_) return;
    superseded_ = entry.name;
    referenced_.insert(entry.name);
    Result<Manifest> old = read_superseded_manifest(store_, folder_, entry.name);
    if (!old) return note_error(entry.name, old.error());
    old->start = std::max(old->start, entry.start);
    check_manifest(*old);
  }

  void check_manifest(const Manifest& manifest) {
    for (const RemotePage& page : manifest.pages)
      if (failure_ && page.name.end > manifest.start) check_page(page, manifest.start);
    for (const RemoteSegment& segment : manifest.segments)
      if (segment.end > manifest.start) check_segment(segment);
  }

  void check_page(const RemotePage& page, Offset start) {
    referenced_.insert(page.name);
    if (!check_listed(page.name, remote_layout::kPage, std::nullopt)) return;
    const auto segments = read_manifest_page(store_, folder_, page.name);
    if (!segments) return note_error(page.name, segments.error());
    RemotePage actual{page.name};
    for (const RemoteSegment& segment : **segments) {
      if (segment.end <= start) continue;
      check_segment(segment);
      ++actual.segments;
      actual.bytes += segment.bytes;
      actual.max_timestamp = std::max(actual.max_timestamp, segment.max_timestamp);
    }
    // The summaries of a superseded manifest do not follow its start offset.
    if (actual == page || superseded_) return;
    const std::string key = remote_layout::object_key(folder_, page.name, remote_layout::kPage);
    note(page.name, object_url(store_, key) + " does not match its summary in the manifest");
  }

  void check_segment(const RemoteSegment& segment) {
    const RemoteName& name = segment.name;
    if (segment.bytes == 0 && !superseded_) empty_segments_.push_back(segment);
    if (!failure_ || !referenced_.insert(name).second || segment.bytes == 0) return;
    bool is_listed = check_listed(name, remote_layout::kLog, segment.bytes);
    for (const std::string_view suffix : index_suffixes(segment))
      is_listed &= check_listed(name, suffix, std::nullopt);
    if (order_.depth == VerifyDepth::listing || !is_listed) return;
    if (const Status content = check_segment_content(store_, folder_, segment); !content)
      note_error(name, content.error(), Remedy::deep_repair);
  }

  // Returns false if it has found a problem.
  bool check_listed(const RemoteName& name, std::string_view suffix, std::optional<int64_t> bytes) {
    const std::string key = remote_layout::object_key(folder_, name, suffix);
    const auto found = objects_.find(key);
    if (found == objects_.end()) {
      note_error(name, missing_object(store_, key));
    } else if (found->second.is_archived) {
      note(name, object_url(store_, key) + " is archived, so it cannot be read", Remedy::unarchive);
    } else if (bytes && found->second.bytes != *bytes) {
      note(name, fmt::format("{} has {} bytes instead of {}", object_url(store_, key),
                             found->second.bytes, *bytes));
    } else {
      return true;
    }
    return false;
  }

  std::string summary(const Manifest& manifest) const {
    int64_t objects = 0, bytes = 0;
    for (const auto& [key, object] : objects_) {
      const std::optional<RemoteName> name = remote_layout::parse_name(key);
      if (name && referenced_.contains(*name)) continue;
      ++objects;
      bytes += object.bytes;
    }
    std::string text = fmt::format(
        "{} with {} bytes", counted_noun(manifest.segment_count(), "segment"), manifest.bytes());
    if (objects > 0)
      text +=
          fmt::format("; {} with {} bytes", counted_noun(objects, "unreferenced object"), bytes);
    return text;
  }

  ObjectStore& store_;
  const std::string folder_;
  const bool is_tiered_;
  const VerifyOrder& order_;
  SegmentObjects objects_;
  RemoteSegments empty_segments_;  // of the current manifest
  std::set<RemoteName> referenced_;
  std::vector<Finding> findings_;
  Status failure_;  // of the store, as opposed to its content

  std::optional<RemoteName> superseded_;  // the manifest that is being checked
};

// A deletion removes topic.json first, then the manifests, and then the segments.
Result<PartitionVerdict> verify_partition(ObjectStore& store, const CatalogTopic& topic,
                                          int32_t index, const VerifyOrder& order) {
  Result<PartitionVerdict> verdict = PartitionCheck(store, topic, index, order).run();
  if (!is_damage(verdict.code())) return verdict;
  const auto document =
      store.get(remote_layout::topic_key(topic.name, topic.id), kRemoteDocumentBytesMax);
  if (!document) return document.error();
  if (verdict.code() == kMissingObject && !*document)
    return PartitionVerdict{"only unreferenced objects, as during a deletion or a copy"};
  return PartitionVerdict{
      "the manifest cannot be read", {verdict.error().message}, {Remedy::repair}};
}

// The leader of partition 0 writes topic.json before its first upload. The manifest is read before
// and after the document, which excludes a topic that was created or deleted in between.
Result<bool> has_lost_document(ObjectStore& store, const CatalogTopic& topic) {
  if (topic.document.code() != kMissingObject) return !topic.document.ok();
  const auto has_uploads = [&]() -> Result<bool> {
    const Result<StoredManifest> stored = read_manifest(store, topic.folder(0));
    if (!stored && !is_damage(stored.code())) return stored.error();
    return !stored || !stored->manifest.empty();
  };
  if (Result<bool> before = has_uploads(); !before || !*before) return before;
  const auto document =
      store.get(remote_layout::topic_key(topic.name, topic.id), kRemoteDocumentBytesMax);
  if (!document) return document.error();
  if (*document) return false;
  return has_uploads();
}

Result<int64_t> verify_topic(ObjectStore& store, const CatalogTopic& topic,
                             const VerifyOrder& order, std::ostream& out) {
  if (topic.document.code() == ErrorCode::UNSUPPORTED_VERSION) return topic.document.error();
  out << "Topic " << topic.name << ", id " << topic.id << std::endl;
  int64_t count = 0;
  std::set<Remedy> remedies;
  for (int32_t index = 0; index < topic.partitions; ++index) {
    if (index != order.partition.value_or(index)) continue;
    const Result<PartitionVerdict> verdict = verify_partition(store, topic, index, order);
    if (!verdict) return verdict.error();
    const std::vector<std::string>& problems = verdict->problems;
    out << "  " << topic.partition(index) << ": " << verdict->summary << std::endl;
    for (size_t i = 0; i < std::min(problems.size(), kProblemsShownMax); ++i)
      out << "    PROBLEM: " << escape_controls(problems[i]) << "\n";
    if (problems.size() > kProblemsShownMax)
      out << "    and " << problems.size() - kProblemsShownMax << " more\n";
    for (size_t i = 0; i < std::min(verdict->notes.size(), kProblemsShownMax); ++i)
      out << "    Note: " << verdict->notes[i] << "\n";
    count += std::ssize(problems);
    remedies.insert(verdict->remedies.begin(), verdict->remedies.end());
  }
  const Result<bool> is_lost = has_lost_document(store, topic);
  if (!is_lost) return is_lost.error();
  if (!topic.document) {
    out << (*is_lost ? "  PROBLEM: " : "  The topic cannot be restored at present: ")
        << escape_controls(topic.document.error().message) << "\n";
  }
  if (*is_lost) remedies.insert(Remedy::repair);
  for (const Remedy remedy : remedies) out << "  " << remedy_text(remedy, topic.name) << ".\n";
  return count + (*is_lost ? 1 : 0);
}

}  // namespace

Result<int64_t> verify_store(ObjectStore& store, const VerifyOrder& order, std::ostream& out) {
  if (const auto marker = read_store_marker(store); !marker) return marker.error();
  const auto topics = read_catalog(store, order.topics);
  if (!topics) return topics.error();
  int64_t problems = 0;
  for (const CatalogTopic& topic : *topics) {
    const Result<int64_t> found = verify_topic(store, topic, order, out);
    if (!found) return found.error();
    problems += *found;
  }
  out << "Found " << counted_noun(problems, "problem") << " in "
      << counted_noun(std::ssize(*topics), "topic") << "."
      << (order.depth == VerifyDepth::listing ? " To check the content too, add --deep.\n" : "\n");
  return problems;
}

}  // namespace quokka
