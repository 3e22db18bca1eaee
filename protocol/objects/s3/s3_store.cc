#include "protocol/objects/s3/s3_store.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/base/text_parts.h"
#include "protocol/objects/object_key.h"
#include "protocol/objects/s3/multipart_upload.h"
#include "protocol/objects/s3/s3_error.h"
#include "protocol/objects/s3/upload_probe.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

// A store deletes the objects of a whole batch before it responds.
constexpr int kDeletionTimeoutFactor = 3;
constexpr size_t kVersionCheckBytesMax = 64 << 10;

Status check_range(const S3Response& response, int64_t position, int64_t wanted_bytes) {
  const PooledResponse& http = response.http;
  const auto received = static_cast<int64_t>(http.bytes);
  if (response.error_code.empty()) {
    const std::string range = fmt::format("bytes {}-{}/", position, position + received - 1);
    // A store may respond with status 200 if the range covers the whole object.
    const bool is_in_place =
        http.status == 206 ? http.header("content-range").starts_with(range) : position == 0;
    if (!is_in_place || http.is_too_large)
      return malformed_response("does not have the requested range");
    if (received == wanted_bytes) return {};
  }
  return Error{ErrorCode::CORRUPT_MESSAGE,
               fmt::format("the object ends before byte {}", position + wanted_bytes)};
}

constexpr const char* kListedAttributesHeader = "x-amz-optional-object-attributes";

bool is_archived_entry(const XmlElement& entry) {
  const std::string& storage_class = entry["StorageClass"].text;
  return (storage_class == "GLACIER" || storage_class == "DEEP_ARCHIVE") &&
         entry["RestoreStatus"]["RestoreExpiryDate"].text.empty();
}

// Merges the objects and the folders of a page. `last_object` carries the check of the order from
// page to page.
Result<std::vector<ListedObject>> entries_of_page(const XmlElement& page, const std::string& prefix,
                                                  const ListQuery& query,
                                                  std::string& last_object) {
  std::vector<ListedObject> entries;
  for (const XmlElement& child : page.children) {
    const bool is_object = child.name == "Contents";
    if (!is_object && child.name != "CommonPrefixes") continue;
    const std::string whole_key = child[is_object ? "Key" : "Prefix"].text;
    const int64_t bytes = is_object ? number_in(child["Size"].text).value_or(-1) : 0;
    if (bytes < 0 || !whole_key.starts_with(prefix + query.folder))
      return malformed_response("has an invalid entry");
    ListedObject entry{whole_key.substr(prefix.size()), bytes,
                       aws_time_in(child["LastModified"].text).value_or(WallTime{-1}).ms,
                       is_archived_entry(child)};
    // Consoles create an empty object with the folder's own key.
    if (entry.key == query.folder || entry.key <= query.start_after) continue;
    if (!entry.is_folder() && entry.key <= std::exchange(last_object, entry.key))
      return invalid_config("the store does not sort its listings; use a general purpose bucket");
    entries.push_back(std::move(entry));
  }
  std::ranges::sort(entries, {}, &ListedObject::key);
  return entries;
}

}  // namespace

Status S3ObjectStore::put(const std::string& key, const ObjectBody& body) {
  if (Status valid = check_object_key(url(), key); !valid) return valid;
  const auto failed = [&](const Error& cause) { return object_error("write", url(), key, cause); };
  const int64_t part_bytes =
      std::max(client_.settings().part_bytes, body.bytes / MultipartUpload::kPartsMax + 1);
  const auto bytes_at = [&](int64_t position) {
    return static_cast<size_t>(std::min(part_bytes, body.bytes - position));
  };
  const auto buffer = std::make_unique_for_overwrite<uint8_t[]>(bytes_at(0));
  if (body.bytes <= part_bytes) {
    const MutableBytes whole(buffer.get(), bytes_at(0));
    if (Status filled = whole.empty() ? Status() : body.read(0, whole); !filled) return filled;
    S3Request request = client_.put_request(key, whole, client_.checksum());
    client_.sign_body_if_untested(request.http);
    request.outlasts_throttling = true;
    const Result<S3Response> response = client_.send(request);
    if (!response) return failed(response.error());
    // A web server at a wrong endpoint may respond with status 200 and store nothing.
    if (response->http.header("etag").empty()) return failed(malformed_response("has no ETag"));
    return {};
  }
  MultipartUpload upload(client_, key, client_.checksum());
  if (const Status begun = upload.begin(); !begun) return failed(begun.error());
  for (int64_t position = 0; position < body.bytes; position += part_bytes) {
    const MutableBytes part(buffer.get(), bytes_at(position));
    if (Status filled = body.read(position, part); !filled) return filled;
    if (const Status added = upload.add_part(part); !added) return failed(added.error());
  }
  if (const Status completed = upload.complete(); !completed) return failed(completed.error());
  return {};
}

Result<std::optional<std::string>> S3ObjectStore::put_if(const std::string& key, Bytes content,
                                                         const std::string& expected) {
  if (const Status valid = check_object_key(url(), key); !valid) return valid.error();
  if (expected.empty()) return put_under(key, content, "if-none-match", "*");
  const bool is_quoted =
      expected.size() > 2 && expected.starts_with('"') && expected.ends_with('"');
  const std::string bare = is_quoted ? expected.substr(1, expected.size() - 2) : expected;
  if (reads_before_if_match_) {
    const auto current = version_of(key);
    if (!current) return current.error();
    if (current->empty()) return std::optional<std::string>();
  }
  const bool tries_bare = wants_bare_etags_;
  auto written = put_under(key, content, "if-match", tries_bare ? bare : expected);
  if (!written || *written || !is_quoted) return written;
  // The other form is sent only if the condition holds, because a store might ignore that form.
  const Result<std::string> version = version_of(key);
  if (!version) return version.error();
  if (*version != expected) return written;
  written = put_under(key, content, "if-match", tries_bare ? expected : bare);
  if (written && *written) wants_bare_etags_ = !tries_bare;
  return written;
}

Result<std::string> S3ObjectStore::version_of(const std::string& key) {
  S3Request request{.key = key, .expected_errors = {"NoSuchKey"}};
  // The transfer of a large object ends early. A response to HEAD would lack the error's code.
  request.http.body_bytes_max = kVersionCheckBytesMax;
  const Result<S3Response> response = client_.send(request);
  if (!response) return object_error("read", url(), key, response.error());
  return response->error_code.empty() ? response->http.header("etag") : "";
}

Result<std::optional<std::string>> S3ObjectStore::put_under(const std::string& key, Bytes content,
                                                            const std::string& header,
                                                            const std::string& value) {
  S3Request request = client_.put_request(key, content, client_.checksum());
  // The write replaces a good object, so it does not depend on one checksum alone.
  request.http.headers["x-amz-content-sha256"] = sha256_hex(content);
  request.http.headers[header] = value;
  request.expected_errors = {"PreconditionFailed", "NoSuchKey"};
  const Result<S3Response> response = client_.send(request);
  if (!response) return object_error("write", url(), key, response.error());
  if (!response->error_code.empty()) return std::optional<std::string>();
  const std::string etag = response->http.header("etag");
  if (etag.empty()) return object_error("write", url(), key, malformed_response("has no ETag"));
  return std::optional(etag);
}

Result<std::optional<VersionedObject>> S3ObjectStore::get(const std::string& key,
                                                          int64_t bytes_max) {
  if (const Status valid = check_object_key(url(), key); !valid) return valid.error();
  const auto failed = [&](const Error& cause) { return object_error("read", url(), key, cause); };
  S3Request request{.key = key, .expected_errors = {"NoSuchKey"}};
  request.http.body_bytes_max = static_cast<size_t>(std::max<int64_t>(bytes_max, 0));
  Result<S3Response> response = client_.send(request);
  if (!response) return failed(response.error());
  if (!response->error_code.empty()) return std::optional<VersionedObject>();
  const std::string etag = response->http.header("etag");
  if (etag.empty()) return failed(malformed_response("has no ETag"));
  if (response->http.is_too_large)
    return failed(
        {ErrorCode::CORRUPT_MESSAGE, fmt::format("the object is larger than {} bytes", bytes_max)});
  return std::optional(VersionedObject{std::move(response->http.body), etag});
}

Result<bool> S3ObjectStore::read(const std::string& key, int64_t position, MutableBytes into) {
  if (const Status valid = check_object_key(url(), key); !valid) return valid.error();
  S3Request request{
      .key = key, .http = {.into = into}, .expected_errors = {"NoSuchKey", "InvalidRange"}};
  // HTTP has no empty range, so an empty read requests one byte to learn whether the object exists.
  const int64_t last = position + std::max<int64_t>(std::ssize(into), 1) - 1;
  request.http.headers["range"] = fmt::format("bytes={}-{}", position, last);
  const Result<S3Response> response = client_.send(request);
  if (!response) return object_error("read", url(), key, response.error());
  if (response->error_code == "NoSuchKey") return false;
  if (into.empty()) return true;
  if (const Status whole = check_range(*response, position, std::ssize(into)); !whole)
    return object_error("read", url(), key, whole.error());
  return true;
}

Status S3ObjectStore::list(const ListQuery& query, const Visitor& visit) {
  if (Status valid = check_object_folder(url(), query.folder); !valid) return valid;
  const auto failed = [&](const Error& cause) {
    return object_error("list", url(), query.folder, cause);
  };
  const S3Settings& settings = client_.settings();
  S3Request request{.result_name = "ListBucketResult"};
  request.query = {{"delimiter", "/"},
                   {"list-type", "2"},
                   {"max-keys", std::to_string(settings.keys_per_request_max)},
                   {"prefix", settings.prefix + query.folder}};
  if (query.start_after > query.folder)
    request.query["start-after"] = settings.prefix + query.start_after;
  std::string last_object;
  while (true) {
    const Result<S3Response> page = client_.send(request);
    if (!page) return failed(page.error());
    // Only a store with archived objects is asked for the restored copies, as others may reject it.
    if (std::ranges::any_of(page->result.children, is_archived_entry) &&
        request.http.headers.emplace(kListedAttributesHeader, "RestoreStatus").second)
      continue;
    const auto entries = entries_of_page(page->result, settings.prefix, query, last_object);
    if (!entries) return failed(entries.error());
    for (const ListedObject& entry : *entries) {
      if (!visit(entry)) return {};
    }
    if (page->result["IsTruncated"].text == "false") return {};
    const std::string token = page->result["NextContinuationToken"].text;
    if (token.empty() || token == std::exchange(request.query["continuation-token"], token))
      return failed(malformed_response("does not lead to the next page"));
    request.query.erase("start-after");
  }
}

Status S3ObjectStore::remove(std::span<const std::string> keys) {
  const S3Settings& settings = client_.settings();
  while (!keys.empty()) {
    const auto batch = keys.first(std::min(keys.size(), settings.keys_per_request_max));
    keys = keys.subspan(batch.size());
    std::string document = "<Delete xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">";
    for (const std::string& key : batch) {
      if (Status valid = check_object_key(url(), key); !valid) return valid;
      document += "<Object>" + xml_leaf("Key", settings.prefix + key) + "</Object>";
    }
    document += "<Quiet>true</Quiet></Delete>";
    // This request needs a checksum header, and some stores take only Content-MD5.
    const S3Checksum checksum =
        client_.portable_checksum() == S3Checksum::md5 ? S3Checksum::md5 : S3Checksum::crc32c;
    S3Request request{"",
                      {{"delete", ""}},
                      S3Client::with_checksum("POST", bytes_of(document), checksum),
                      "DeleteResult"};
    request.http.headers["content-type"] = "application/xml";
    request.http.timeout_factor = kDeletionTimeoutFactor;
    if (const Result<S3Response> response = client_.send(request); !response) {
      const char* const operation =
          batch.size() == 1 ? "delete" : "delete the batch that begins with";
      return object_error(operation, url(), batch.front(), response.error());
    }
  }
  return {};
}

Status S3ObjectStore::abort_uploads(
    const std::string& folder, const std::function<bool(const std::string& key)>& is_abandoned) {
  if (Status valid = check_object_folder(url(), folder); !valid) return valid;
  if (const Status aborted = abort_multipart_uploads(client_, folder, is_abandoned); !aborted)
    return object_error("abort the uploads in", url(), folder, aborted.error());
  return {};
}

Status S3ObjectStore::probe_uploads(const std::string& scratch_key) {
  if (const Status probed = probe_s3_uploads(client_, scratch_key); !probed)
    return object_error("test uploads with", url(), scratch_key, probed.error());
  return probe_if_match(scratch_key);
}

Status S3ObjectStore::probe_if_match(const std::string& key) {
  if (Status removed = remove({&key, 1}); !removed) return removed;
  const std::string etag(32, '0');
  const auto written =
      put_under(key, bytes_of("absent"), "if-match", wants_bare_etags_ ? etag : '"' + etag + '"');
  if (!written) return written.error();
  // The retry of a write whose response was lost also fails its condition.
  const Result<std::string> version = version_of(key);
  if (!version) return version.error();
  reads_before_if_match_ = *written || !version->empty();
  return {};
}

}  // namespace quokka
