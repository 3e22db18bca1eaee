#include "protocol/objects/s3/upload_probe.h"

#include "protocol/base/text_parts.h"
#include "protocol/objects/s3/multipart_upload.h"
#include "protocol/objects/s3/s3_error.h"

namespace quokka {
namespace {

constexpr std::string_view kIntactBody = "intact", kDamagedBody = "broken";

// `request` has the checksum of the intact body.
Status expect_damage_noticed(S3Client& client, S3Request request, const std::string& subject) {
  request.http.body = bytes_of(kDamagedBody);
  request.expected_errors.assign(std::begin(kDamagedBodyCodes), std::end(kDamagedBodyCodes));
  const Result<S3Response> response = client.send(request);
  if (!response) return response.error();
  if (!response->error_code.empty()) return {};
  return invalid_config("it accepts a damaged " + subject);
}

Status try_checksum(S3Client& client, const std::string& key, S3Checksum checksum) {
  const Bytes intact = bytes_of(kIntactBody);
  const S3Request whole = client.put_request(key, intact, checksum);
  if (const Result<S3Response> stored = client.send(whole); !stored) return stored.error();
  if (Status noticed = expect_damage_noticed(client, whole, "object"); !noticed) return noticed;
  MultipartUpload upload(client, key, checksum);
  Status status = upload.begin();
  if (status) status = expect_damage_noticed(client, upload.next_part_request(intact), "part");
  if (status) status = upload.add_part(intact);
  if (status) status = upload.complete();
  return status;
}

Status choose_checksum(S3Client& client, const std::string& key) {
  std::vector<std::string> findings;
  for (const auto& [checksum, label] : {std::pair(S3Checksum::crc32c, "CRC32C"),
                                        {S3Checksum::md5, "MD5"},
                                        {S3Checksum::sha256, "SHA-256"}}) {
    if (checksum < client.settings().checksum) continue;
    if (checksum == S3Checksum::md5 && client.portable_checksum() != checksum) continue;
    Status status = try_checksum(client, key, checksum);
    if (status) client.use_checksum(checksum);
    if (status.code() != ErrorCode::INVALID_CONFIG) return status;
    findings.push_back(std::string("with ") + label + ", " + status.error().message);
  }
  return invalid_config("the test fails with every checksum: " + joined(findings, "; "));
}

Status needing(const char* action, Status status) {
  if (status.code() != ErrorCode::INVALID_CONFIG) return status;
  return invalid_config(std::string(action) + " fails: " + status.error().message);
}

// The listing need not show the upload. MinIO finds uploads only by their whole key, and expires
// the others by itself.
Status check_aborts(S3Client& client, const std::string& key) {
  MultipartUpload upload(client, key, client.checksum());
  if (Status begun = upload.begin(); !begun) return begun;
  if (Status aborted = needing("s3:AbortMultipartUpload", upload.abort()); !aborted) return aborted;
  return needing("s3:ListBucketMultipartUploads",
                 abort_multipart_uploads(client, key.substr(0, key.rfind('/') + 1),
                                         [&key](const std::string& each) { return each == key; }));
}

}  // namespace

Status probe_s3_uploads(S3Client& client, const std::string& key) {
  const Status chosen = choose_checksum(client, key);
  return chosen ? check_aborts(client, key) : chosen;
}

}  // namespace quokka
