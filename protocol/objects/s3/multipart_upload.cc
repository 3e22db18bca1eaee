#include "protocol/objects/s3/multipart_upload.h"

#include "protocol/objects/object_key.h"
#include "protocol/objects/s3/s3_error.h"

namespace quokka {
namespace {

// Some stores copy the parts into one object before they respond.
constexpr int kCompletionTimeoutFactor = 6;

S3Request abort_request(const std::string& key, const std::string& id) {
  return {.key = key,
          .query = {{"uploadId", id}},
          .http = {"DELETE"},
          .expected_errors = {"NoSuchUpload"}};
}

}  // namespace

MultipartUpload::~MultipartUpload() {
  if (id_.empty()) return;
  S3Request request = abort_request(key_, id_);
  request.attempts_max = 1;
  (void)client_.send(request);  // If it fails, abort_multipart_uploads() finds the upload later.
}

Status MultipartUpload::begin() {
  S3Request request{key_, {{"uploads", ""}}, {"POST"}, "InitiateMultipartUploadResult"};
  request.http.headers["content-type"] = "application/octet-stream";
  const HeaderMap& encryption = client_.settings().encryption_headers;
  request.http.headers.insert(encryption.begin(), encryption.end());
  request.outlasts_throttling = true;
  if (checksum_ == S3Checksum::crc32c) request.http.headers["x-amz-checksum-algorithm"] = "CRC32C";
  const Result<S3Response> response = client_.send(request);
  if (!response) return response.error();
  id_ = response->result["UploadId"].text;
  return id_.empty() ? malformed_response("has no UploadId") : Status();
}

S3Request MultipartUpload::next_part_request(Bytes content) const {
  return {.key = key_,
          .query = {{"partNumber", std::to_string(parts_ + 1)}, {"uploadId", id_}},
          .http = S3Client::with_checksum("PUT", content, checksum_),
          .outlasts_throttling = true};
}

Status MultipartUpload::add_part(Bytes content) {
  S3Request request = next_part_request(content);
  client_.sign_body_if_untested(request.http);
  const std::string number = std::to_string(++parts_);
  const Result<S3Response> response = client_.send(request);
  if (!response) return response.error();
  const std::string etag = response->http.header("etag");
  if (etag.empty()) return malformed_response("has no ETag");
  parts_xml_ += "<Part>";
  if (request.http.headers.contains(kCrc32cHeader))
    parts_xml_ += xml_leaf("ChecksumCRC32C", request.http.headers.at(kCrc32cHeader));
  parts_xml_ += xml_leaf("ETag", etag) + xml_leaf("PartNumber", number) + "</Part>";
  return {};
}

Status MultipartUpload::complete() {
  const std::string document =
      "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">" + parts_xml_ +
      "</CompleteMultipartUpload>";
  const PooledRequest http{.method = "POST",
                           .headers = {{"content-type", "application/xml"}},
                           .body = bytes_of(document),
                           .timeout_factor = kCompletionTimeoutFactor};
  S3Request request{key_, {{"uploadId", id_}}, http, "CompleteMultipartUploadResult"};
  request.outlasts_throttling = true;
  const Result<S3Response> response = client_.send(request);
  if (!response) return response.error();
  id_.clear();
  return {};
}

Status MultipartUpload::abort() {
  const Result<S3Response> response = client_.send(abort_request(key_, std::exchange(id_, "")));
  return response ? Status() : response.error();
}

Status abort_multipart_uploads(S3Client& client, const std::string& folder,
                               const std::function<bool(const std::string& key)>& is_abandoned) {
  const S3Settings& settings = client.settings();
  const std::string prefix = settings.prefix + folder;
  S3Request request{.result_name = "ListMultipartUploadsResult"};
  request.query = {{"max-uploads", std::to_string(settings.keys_per_request_max)},
                   {"prefix", prefix},
                   {"uploads", ""}};
  while (true) {
    const Result<S3Response> page = client.send(request);
    if (!page) return page.error();
    for (const XmlElement& upload : page->result.children) {
      if (upload.name != "Upload" || !upload["Key"].text.starts_with(prefix)) continue;
      const std::string key = upload["Key"].text.substr(settings.prefix.size());
      if (!check_object_key(settings.url, key) || !is_abandoned(key)) continue;
      // Without an id, a store might take the request for the deletion of the object.
      if (upload["UploadId"].text.empty()) return malformed_response("has no UploadId");
      const Result<S3Response> aborted = client.send(abort_request(key, upload["UploadId"].text));
      if (!aborted) return aborted.error();
    }
    if (page->result["IsTruncated"].text != "true") return {};
    const QueryMap previous = request.query;
    request.query["key-marker"] = page->result["NextKeyMarker"].text;
    request.query["upload-id-marker"] = page->result["NextUploadIdMarker"].text;
    if (request.query == previous) return malformed_response("does not lead to the next page");
  }
}

}  // namespace quokka
