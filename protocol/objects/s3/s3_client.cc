#include "protocol/objects/s3/s3_client.h"

#include <algorithm>
#include <array>
#include <chrono>

#include "protocol/base/crc32c.h"
#include "protocol/objects/s3/s3_error.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

// With the default first backoff, these attempts take between 23 and 46 seconds.
constexpr int kThrottledAttemptsMax = 10;
constexpr Duration kS3BackoffMax = Duration::seconds(20);

std::string url_of_request(const S3Settings& settings, const S3Request& request) {
  std::string url = settings.bucket_url;
  const bool has_path = std::ranges::count(url, '/') > 2;
  if (!request.key.empty() || !has_path) url += '/';
  if (!request.key.empty()) url += encoded_path(settings.prefix + request.key);
  if (!request.query.empty()) url += '?' + encoded_query(request.query);
  return url;
}

// These two statuses are unambiguous without a body. A bare 404 is not: it may come from a proxy.
std::string error_code_of(int status, const XmlElement& error) {
  if (status == 412) return "PreconditionFailed";
  if (status == 416) return "InvalidRange";
  return error["Code"].text;
}

}  // namespace

S3Client::S3Client(S3Settings settings)
    : settings_(std::move(settings)),
      portable_checksum_(md5_checksum({}) ? S3Checksum::md5 : S3Checksum::sha256),
      checksum_(portable_checksum_),
      pool_(settings_.ca_file, settings_.timeout),
      keys_([this] { return fetch_aws_keys(settings_.credentials, pool_); }) {}

PooledRequest S3Client::with_checksum(std::string method, Bytes body, S3Checksum checksum) {
  PooledRequest request{.method = std::move(method), .body = body};
  request.headers["x-amz-content-sha256"] =
      checksum == S3Checksum::sha256 ? sha256_hex(body) : "UNSIGNED-PAYLOAD";
  request.headers["content-type"] = "application/octet-stream";
  if (checksum == S3Checksum::md5) {
    request.headers["content-md5"] = to_base64(md5_checksum(body).value());
  } else if (checksum == S3Checksum::crc32c) {
    std::array<uint8_t, 4> crc{};
    store_be(crc.data(), crc32c(body));
    request.headers[kCrc32cHeader] = to_base64(crc);
    request.headers["x-amz-sdk-checksum-algorithm"] = "CRC32C";
  }
  return request;
}

S3Request S3Client::put_request(const std::string& key, Bytes body, S3Checksum checksum) const {
  S3Request request{key, {}, with_checksum("PUT", body, checksum)};
  request.http.headers.insert(settings_.encryption_headers.begin(),
                              settings_.encryption_headers.end());
  return request;
}

void S3Client::sign_body_if_untested(PooledRequest& request) const {
  if (!is_checksum_tested_) request.headers["x-amz-content-sha256"] = sha256_hex(request.body);
}

Result<S3Response> S3Client::send(const S3Request& request) {
  Backoff backoff{.first = settings_.first_backoff, .cap = kS3BackoffMax};
  bool has_used_single_retry = false;
  for (int number = 1;; ++number) {
    Attempt made = attempt(request);
    const bool is_patient = made.retry == Retry::throttled && request.outlasts_throttling;
    const int attempts_max = is_patient ? kThrottledAttemptsMax : request.attempts_max;
    const bool is_final = made.retry == Retry::never || number >= attempts_max ||
                          (made.retry == Retry::once && std::exchange(has_used_single_retry, true));
    if (is_final) return std::move(made.response);
    if (!pool_.back_off(backoff)) return CloseSignal::error();
  }
}

S3Client::Attempt S3Client::without_response(const Error& error) {
  if (error.code == ErrorCode::INVALID_CONFIG) return {error};
  return {Error{ErrorCode::NETWORK_EXCEPTION, error.message},
          error.code == ErrorCode::REQUEST_TIMED_OUT ? Retry::once : Retry::repeatedly};
}

S3Client::Attempt S3Client::attempt(const S3Request& request) {
  const WallTime now{std::chrono::system_clock::now().time_since_epoch() /
                     std::chrono::milliseconds(1)};
  const Result<AwsKeys> keys = keys_.keys(now);
  if (!keys) return without_response(keys.error());
  PooledRequest http = request.http;
  http.url = url_of_request(settings_, request);
  sign_s3_request(http, *keys, settings_.region, now);
  Result<PooledResponse> response = pool_.send(http);
  if (!response) return without_response(response.error());
  return interpret(request, std::move(*response), *keys);
}

S3Client::Attempt S3Client::interpret(const S3Request& request, PooledResponse response,
                                      const AwsKeys& keys) {
  const bool is_success = response.is_success();
  // The content of an object may look like an error document.
  if (is_success && request.http.method == "GET" && request.result_name.empty())
    return {S3Response{std::move(response), {}, ""}};
  if (is_success && response.is_too_large) return {malformed_response("is too large")};
  XmlElement root = parse_xml(response.body);
  // Status 200 can carry an error, and DeleteObjects reports one for each key that it has kept.
  const auto kept = std::ranges::find_if(root.children, [](const XmlElement& child) {
    return child.name == "Error" && child["Code"].text != "NoSuchKey";
  });
  const XmlElement& error = kept == root.children.end() ? root : *kept;
  if (is_success && error.name != "Error") {
    if (!request.result_name.empty() && root.name != request.result_name)
      return {malformed_response("is no " + std::string(request.result_name)), Retry::repeatedly};
    // The store may have changed since the probe, or may be a mix of releases.
    const auto crc = request.http.headers.find(kCrc32cHeader);
    if (request.http.method == "PUT" && crc != request.http.headers.end() &&
        response.header(kCrc32cHeader) != crc->second) {
      is_checksum_tested_ = false;
      checksum_ = portable_checksum_;
      return {invalid_config("the store does not confirm the CRC32C")};
    }
    return {S3Response{std::move(response), std::move(root), ""}};
  }
  const std::string code = error_code_of(response.status, error);
  if (std::ranges::contains(request.expected_errors, code))
    return {S3Response{std::move(response), {}, code}};
  const Error failure = s3_error_of(response, error, {keys.session_token, keys.secret_access_key});
  const bool are_keys_stale =
      code == "ExpiredToken" || code == "InvalidToken" || code == "InvalidAccessKeyId";
  if (are_keys_stale && !std::holds_alternative<AwsKeys>(settings_.credentials)) {
    keys_.discard();
    return {failure, Retry::once};
  }
  if (failure.code != kStoreFull && is_s3_throttling(response.status, code))
    return {failure, Retry::throttled};
  return {failure, is_transient_s3_error(response.status, code) ? Retry::repeatedly : Retry::never};
}

}  // namespace quokka
