#include "protocol/objects/s3/signature.h"

#include <fmt/format.h>

#include <ctime>

#include "protocol/base/hex_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/unit_text.h"
#include "protocol/security/crypto.h"

namespace quokka {

std::string encoded_path(std::string_view path) { return percent_encoded(path, "-._~/"); }

std::string encoded_query(const QueryMap& query) {
  std::vector<std::string> pairs;
  for (const auto& [name, value] : query)
    pairs.push_back(name + '=' + percent_encoded(value, "-._~"));
  return joined(pairs, "&");
}

std::optional<WallTime> aws_time_in(const std::string& text) {
  std::tm utc{};
  if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &utc) == nullptr) return std::nullopt;
  return WallTime{::timegm(&utc) * 1000};
}

void sign_s3_request(PooledRequest& request, const AwsKeys& keys, const std::string& region,
                     WallTime now) {
  const std::string time = time_text(now, "%Y%m%dT%H%M%SZ"), day = time.substr(0, 8);
  HeaderMap& headers = request.headers;
  headers["host"] = authority_in(request.url);
  headers["x-amz-date"] = time;
  if (!keys.session_token.empty()) headers["x-amz-security-token"] = keys.session_token;
  std::string& body_hash = headers["x-amz-content-sha256"];
  if (body_hash.empty()) body_hash = sha256_hex(request.body);

  std::string lines, names;
  for (const auto& [name, value] : headers) {
    lines += name + ':' + value + '\n';
    names += names.empty() ? name : ';' + name;
  }
  const std::string target = request.url.substr(request.url.find('/', request.url.find("://") + 3));
  const size_t mark = target.find('?');
  const std::string query = mark == std::string::npos ? "" : target.substr(mark + 1);
  const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method,
                                            target.substr(0, mark), query, lines, names, body_hash);
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  const std::string to_sign =
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_hex(bytes_of(canonical)));

  const std::string_view steps[] = {region, "s3", "aws4_request", to_sign};
  auto chained = hmac_of(Digest::sha256, bytes_of("AWS4" + keys.secret_access_key), bytes_of(day));
  for (const std::string_view step : steps)
    chained = hmac_of(Digest::sha256, chained, bytes_of(step));
  headers["authorization"] =
      fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                  keys.access_key_id, scope, names, lower_hex(chained));
}

}  // namespace quokka
