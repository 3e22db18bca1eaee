// The multipart uploads of S3.
#pragma once

#include <functional>
#include <string>

#include "protocol/objects/s3/s3_client.h"

namespace quokka {

// One upload, used by one thread: begin(), add_part() for each part, then complete(). The
// destructor tries once to abort an unfinished upload. Errors contain only the cause.
class MultipartUpload {
 public:
  static constexpr int64_t kPartsMax = 10'000;

  MultipartUpload(S3Client& client, std::string key, S3Checksum checksum)
      : client_(client), key_(std::move(key)), checksum_(checksum) {}
  MultipartUpload(const MultipartUpload&) = delete;
  ~MultipartUpload();

  Status begin();
  Status add_part(Bytes content);
  Status complete();
  Status abort();
  // The request that add_part() would send.
  S3Request next_part_request(Bytes content) const;

 private:
  S3Client& client_;
  const std::string key_;
  const S3Checksum checksum_;
  std::string id_;  // Empty unless the upload is in progress.
  int parts_ = 0;
  std::string parts_xml_;
};

// Implements ObjectStore::abort_uploads.
Status abort_multipart_uploads(S3Client& client, const std::string& folder,
                               const std::function<bool(const std::string& key)>& is_abandoned);

}  // namespace quokka
