// The object store of an s3:// URL.
#pragma once

#include "protocol/objects/object_store.h"
#include "protocol/objects/s3/s3_client.h"

namespace quokka {

// Works with Amazon S3, and with compatible stores that have conditional writes and sorted
// listings. It has no threads of its own. An upload holds one part in memory.
class S3ObjectStore final : public ObjectStore {
 public:
  explicit S3ObjectStore(S3Settings settings) : client_(std::move(settings)) {}

  const std::string& url() const override { return client_.settings().url; }
  Status put(const std::string& key, const ObjectBody& body) override;
  Result<std::optional<std::string>> put_if(const std::string& key, Bytes content,
                                            const std::string& expected) override;
  Result<std::optional<VersionedObject>> get(const std::string& key, int64_t bytes_max) override;
  Result<bool> read(const std::string& key, int64_t position, MutableBytes into) override;
  Status list(const ListQuery& query, const Visitor& visit) override;
  Status remove(std::span<const std::string> keys) override;
  Status abort_uploads(const std::string& folder,
                       const std::function<bool(const std::string& key)>& is_abandoned) override;
  Status probe_uploads(const std::string& scratch_key) override;
  void close() override { client_.close(); }

 private:
  Result<std::optional<std::string>> put_under(const std::string& key, Bytes content,
                                               const std::string& header, const std::string& value);
  Status probe_if_match(const std::string& key);
  // Empty if the object is absent.
  Result<std::string> version_of(const std::string& key);

  S3Client client_;
  // Ceph's gateway sends an ETag in quotation marks, but matches If-Match only without them.
  std::atomic<bool> wants_bare_etags_ = false;
  // MinIO ignores If-Match if the object is absent. A read therefore precedes each such write,
  // unless the probe has shown that the store obeys the condition.
  std::atomic<bool> reads_before_if_match_ = true;
};

}  // namespace quokka
