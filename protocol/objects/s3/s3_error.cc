#include "protocol/objects/s3/s3_error.h"

#include <algorithm>

#include "protocol/objects/object_store.h"

namespace quokka {
namespace {

// A denial names the role, the action and the key first, and the responsible policy at its end.
constexpr size_t kQuotedBytesMax = 2048;
constexpr size_t kQuotedNameBytesMax = 128;

constexpr std::string_view kTransientCodes[] = {
    "ConditionalRequestConflict", "IDPCommunicationError", "IncompleteBody",    "InternalError",
    "OperationAborted",           "RequestTimeout",        "ServiceUnavailable"};
constexpr std::string_view kThrottlingCodes[] = {"KMS.ThrottlingException", "RequestLimitExceeded",
                                                 "SlowDown", "Throttling", "ThrottlingException"};

// Ceph's gateway sends the first two, and MinIO the others.
constexpr std::string_view kFullStoreCodes[] = {
    "InsufficientCapacity", "QuotaExceeded", "XMinioAdminBucketQuotaExceeded", "XMinioStorageFull"};

bool means_full_store(int status, std::string_view code) {
  return status == 507 || std::ranges::contains(kFullStoreCodes, code);
}

constexpr std::pair<std::string_view, std::string_view> kRemedies[] = {
    {"AccessDenied", "check the permissions of the access key or role"},
    {"AuthorizationHeaderMalformed", "check quokka.remote.storage.region"},
    {"ExpiredToken", "renew the session token"},
    {"IllegalLocationConstraintException", "check quokka.remote.storage.region"},
    {"InvalidAccessKeyId", "check the access key id"},
    {"InvalidObjectState",
     "restore the object, and keep lifecycle rules from archiving this prefix"},
    {"InvalidToken", "check the session token"},
    {"NoSuchBucket", "create the bucket, or check quokka.remote.storage.url"},
    {"NotImplemented",
     "the store must support conditional writes, checksums and quokka.remote.storage.sse"},
    {"PermanentRedirect", "check quokka.remote.storage.region"},
    {"RequestTimeTooSkewed", "set the clock of this machine"},
    {"SignatureDoesNotMatch", "check the secret access key"}};

std::string remedy_for(const PooledResponse& response, const XmlElement& error) {
  const std::string code = error["Code"].text;
  std::string region = error["Region"].text;
  if (response.status / 100 == 3 && region.empty()) region = response.header("x-amz-bucket-region");
  if (!region.empty() && (response.status == 301 || code == "AuthorizationHeaderMalformed"))
    return "set quokka.remote.storage.region=" + region.substr(0, kQuotedNameBytesMax);
  if (response.status == 407) return kProxyLoginRemedy;
  if (code.starts_with("KMS.") && !is_s3_throttling(response.status, code))
    return "check quokka.remote.storage.sse.kms.key.id, and the state and the policy of that key";
  for (const auto& [known, remedy] : kRemedies) {
    if (known == code) return std::string(remedy);
  }
  return code.empty() && !is_transient_s3_error(response.status, code) ? "check the endpoint" : "";
}

std::string without_secrets(std::string text, std::initializer_list<std::string_view> secrets) {
  constexpr std::string_view hidden = "[hidden]";
  for (const std::string_view secret : secrets) {
    if (secret.empty()) continue;
    for (size_t at = text.find(secret); at != std::string::npos;
         at = text.find(secret, at + hidden.size()))
      text.replace(at, secret.size(), hidden);
  }
  return text;
}

// A store's support needs these to find the request.
std::string request_ids(const PooledResponse& response, const XmlElement& error) {
  std::string text;
  const auto add = [&text](const char* label, const std::string& in_header,
                           const std::string& in_body) {
    const std::string& id = in_header.empty() ? in_body : in_header;
    if (!id.empty()) text += label + id.substr(0, kQuotedNameBytesMax);
  };
  add(", request id ", response.header("x-amz-request-id"), error["RequestId"].text);
  add(", request id ", response.header("x-amzn-requestid"), "");
  add(", extended request id ", response.header("x-amz-id-2"), error["HostId"].text);
  return text;
}

}  // namespace

bool is_s3_throttling(int status, std::string_view code) {
  return status == 429 || status == 503 || std::ranges::contains(kThrottlingCodes, code);
}

bool is_transient_s3_error(int status, std::string_view code) {
  if (means_full_store(status, code)) return false;
  return status == 408 || is_s3_throttling(status, code) || (status >= 500 && status != 501) ||
         std::ranges::contains(kTransientCodes, code) ||
         std::ranges::contains(kDamagedBodyCodes, code);
}

Error s3_error_of(const PooledResponse& response, const XmlElement& error,
                  std::initializer_list<std::string_view> secrets) {
  const std::string code = error["Code"].text;
  std::string message = "status " + std::to_string(response.status);
  if (!code.empty()) message += " " + code;
  if (const std::string text = error["Message"].text; !text.empty()) message += " (" + text + ")";
  message = without_secrets(std::move(message), secrets).substr(0, kQuotedBytesMax);
  message += without_secrets(request_ids(response, error), secrets);
  if (means_full_store(response.status, code))
    return {kStoreFull, message + "; make room in the store, or raise its quota"};
  const std::string remedy = remedy_for(response, error);
  if (!remedy.empty()) message += "; " + remedy;
  // An upload that another broker has aborted succeeds when it is started again.
  const bool may_pass = is_transient_s3_error(response.status, code) || code == "NoSuchUpload" ||
                        code == "InvalidPart" || (response.is_success() && remedy.empty());
  return {may_pass ? ErrorCode::NETWORK_EXCEPTION : ErrorCode::INVALID_CONFIG, message};
}

Error malformed_response(std::string_view defect) {
  return {ErrorCode::NETWORK_EXCEPTION, "the response " + std::string(defect)};
}

}  // namespace quokka
