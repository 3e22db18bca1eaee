#include "protocol/objects/store_probe.h"

#include <algorithm>
#include <array>

#include "protocol/base/hex_text.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr size_t kProbeLeftoversMax = 256;
constexpr int64_t kProbeObjectBytesMax = 64 << 10;

// One run of the probe. Its key is new, so a late write of an earlier run cannot disturb it.
class ProbeRun {
 public:
  explicit ProbeRun(ObjectStore& store) : store_(store) {}

  Status run() {
    if (Status cleared = clear_leftovers(); !cleared) return cleared;
    // A denied deletion shows here, before there is an object that would have to stay.
    if (Status removed = store_.remove({&key_, 1}); !removed) return removed;
    Status status = check_conditions();
    if (status) status = check_reads();
    if (status) status = store_.probe_uploads(key_);
    const Status removed = store_.remove({&key_, 1});
    if (!status || !removed) return status ? removed : status;
    return expect_absent(key_);
  }

 private:
  Error defect(const std::string& finding) const {
    return invalid_config(store_.url() + " " + finding +
                          ". docs/guides/object-stores.md lists what a store must provide");
  }

  Result<std::vector<std::string>> probe_keys() {
    std::vector<std::string> keys;
    const Status listed = store_.list({kProbeFolder}, [&keys](const ListedObject& object) {
      if (!object.is_folder()) keys.push_back(object.key);
      return keys.size() < 2 * kProbeLeftoversMax;
    });
    if (!listed) return listed.error();
    return keys;
  }

  // Interrupted probes leave their objects. A few stay, because they may belong to running probes.
  Status clear_leftovers() {
    const auto keys = probe_keys();
    if (!keys) return keys.error();
    if (keys->size() < kProbeLeftoversMax) return {};
    if (Status removed = store_.remove(*keys); !removed) return removed;
    return expect_absent(keys->front());
  }

  Status expect_absent(const std::string& key) {
    const auto object = store_.get(key, kProbeObjectBytesMax);
    if (!object) return object.error();
    const auto keys = probe_keys();
    if (!keys) return keys.error();
    if (!*object && !std::ranges::contains(*keys, key)) return {};
    return defect("still has an object after its deletion");
  }

  // Writes `content` under a condition that holds, and returns the new version.
  Result<std::string> write(const std::string& content, const std::string& expected) {
    const auto written = store_.put_if(key_, bytes_of(content), expected);
    if (!written) return written.error();
    // The object is read in any case, because the response to a successful write may be lost.
    const auto object = store_.get(key_, kProbeObjectBytesMax);
    if (!object) return object.error();
    const bool is_stored = *object && (*object)->content == content;
    if (!is_stored && *written) return defect("does not return an object right after its write");
    if (!is_stored) {
      return defect(expected.empty() ? "rejects If-None-Match although the object is absent"
                                     : "rejects If-Match with the object's current ETag");
    }
    return written->value_or((*object)->version);
  }

  Status expect_rejected(const std::string& expected, const std::string& condition) {
    const auto written = store_.put_if(key_, bytes_of("rejected"), expected);
    if (!written) return written.error();
    if (!*written) return {};
    return defect("ignores " + condition + ", but tiered storage needs conditional writes");
  }

  // A store that ignores a condition would let a former leader overwrite a manifest.
  Status check_conditions() {
    const Result<std::string> first = write("first", "");
    if (!first) return first.error();
    if (Status kept = expect_rejected("", "If-None-Match"); !kept) return kept;
    if (const Result<std::string> second = write("second", *first); !second) return second.error();
    if (Status kept = expect_rejected(*first, "If-Match"); !kept) return kept;
    // A manifest's version comes from a write or from a read, so both must be accepted.
    const auto object = store_.get(key_, kProbeObjectBytesMax);
    if (!object) return object.error();
    if (!*object || (*object)->content != "second")
      return defect("carries out a write whose condition has failed");
    const Result<std::string> third = write("third", (*object)->version);
    return third ? Status() : third.error();
  }

  Status check_reads() {
    std::array<uint8_t, 3> range{};
    const Result<bool> found = store_.read(key_, 1, range);
    if (!found) return found.error();
    if (!*found || text_of(range) != "hir") return defect("returns wrong bytes for a range");
    const auto keys = probe_keys();
    if (!keys) return keys.error();
    if (std::ranges::count(*keys, key_) == 1) return {};
    return defect("does not list an object right after its write");
  }

  ObjectStore& store_;
  const std::string key_ = kProbeFolder + lower_hex(random_bytes(16));
};

}  // namespace

Status probe_store(ObjectStore& store) { return ProbeRun(store).run(); }

}  // namespace quokka
