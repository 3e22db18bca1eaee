// Sends single requests of the S3 API: it addresses, signs and retries them.
#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/objects/s3/credential_cache.h"
#include "protocol/objects/s3/s3_settings.h"
#include "protocol/objects/s3/xml_element.h"

namespace quokka {

inline constexpr const char* kCrc32cHeader = "x-amz-checksum-crc32c";

struct S3Request {
  std::string key = {};  // Relative to the prefix. It is empty for a request to the bucket.
  QueryMap query = {};
  PooledRequest http = {};  // Without the URL.
  // The root element of a successful response, or empty if the body is not to be parsed.
  std::string_view result_name = {};
  // The error codes of S3 that the caller handles. They are returned as a response.
  std::vector<std::string_view> expected_errors = {};
  int attempts_max = 5;
  // Set for the steps of an upload, whose failure would waste the steps before. Throttling then
  // has more attempts.
  bool outlasts_throttling = false;
};

struct S3Response {
  PooledResponse http;
  XmlElement result;
  std::string error_code;  // One of the expected errors, or empty after a success.
};

// Thread-safe. It retries transient errors with exponential backoff, and a timeout only once.
class S3Client {
 public:
  explicit S3Client(S3Settings settings);

  const S3Settings& settings() const { return settings_; }

  // A request with a body and its checksum. The signature covers the checksum instead of the body,
  // if it can, because SHA-256 costs several times the CPU.
  static PooledRequest with_checksum(std::string method, Bytes body, S3Checksum checksum);
  // Writes a whole object.
  S3Request put_request(const std::string& key, Bytes body, S3Checksum checksum) const;

  // MD5, which nearly all stores verify, or SHA-256 if OpenSSL has no MD5.
  S3Checksum portable_checksum() const { return portable_checksum_; }
  // The checksum for uploads. It is the portable one until the probe has chosen, and again after a
  // response that does not confirm a CRC32C.
  S3Checksum checksum() const { return checksum_; }
  void use_checksum(S3Checksum chosen) {
    checksum_ = chosen;
    is_checksum_tested_ = true;
  }
  // Lets the signature cover the body too, unless the probe has tested the checksum.
  void sign_body_if_untested(PooledRequest& request) const;

  // An error contains only the cause. Its code is INVALID_CONFIG, kStoreFull or NETWORK_EXCEPTION.
  Result<S3Response> send(const S3Request& request);
  void close() { pool_.close(); }

 private:
  enum class Retry { never, once, repeatedly, throttled };
  struct Attempt {
    Result<S3Response> response;
    Retry retry = Retry::never;
  };

  static Attempt without_response(const Error& error);
  Attempt attempt(const S3Request& request);
  Attempt interpret(const S3Request& request, PooledResponse response, const AwsKeys& keys);

  const S3Settings settings_;
  const S3Checksum portable_checksum_;
  std::atomic<S3Checksum> checksum_;
  std::atomic<bool> is_checksum_tested_{false};
  HttpPool pool_;
  AwsKeyCache keys_;
};

}  // namespace quokka
