// AWS Signature Version 4 for S3. The signer of libcurl 7 does not canonicalize the query.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/time.h"
#include "protocol/objects/s3/http_pool.h"

namespace quokka {

struct AwsKeys {
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token = {};
};

using QueryMap = std::map<std::string, std::string>;

// Percent-encodes everything but the unreserved characters of RFC 3986 and '/'.
std::string encoded_path(std::string_view path);
// The canonical form of a query, which also serves as the body of a form.
std::string encoded_query(const QueryMap& query);

// Parses a time in UTC such as 2026-01-02T03:04:05Z, and drops the fraction of a second.
std::optional<WallTime> aws_time_in(const std::string& text);

// Adds the headers host, x-amz-date, x-amz-security-token and authorization, and signs all headers.
// The URL must have a path, and be encoded by the functions above. The body is hashed unless the
// request already has the header x-amz-content-sha256.
void sign_s3_request(PooledRequest& request, const AwsKeys& keys, const std::string& region,
                     WallTime now);

}  // namespace quokka
