#include "protocol/objects/s3/credential_source.h"

#include <boost/json/value.hpp>

#include "protocol/base/json_object.h"
#include "protocol/base/text_parts.h"
#include "protocol/objects/s3/s3_error.h"

namespace quokka {
namespace {

constexpr size_t kCredentialBodyBytesMax = 64 << 10;

// `expiration` is a time in UTC, such as 2026-01-02T03:04:05Z.
Result<ExpiringKeys> role_keys(AwsKeys keys, const std::string& expiration) {
  if (keys.access_key_id.empty() || keys.secret_access_key.empty())
    return malformed_response("contains no keys");
  if (expiration.empty()) return ExpiringKeys{std::move(keys)};
  const std::optional<WallTime> expires_at = aws_time_in(expiration);
  if (!expires_at) return malformed_response("has an invalid expiration time");
  return ExpiringKeys{std::move(keys), expires_at};
}

Result<std::string> credential_body(HttpPool& pool, PooledRequest request, std::string_view token) {
  request.body_bytes_max = kCredentialBodyBytesMax;
  const Result<PooledResponse> response = pool.send(request);
  if (!response) return response.error();
  if (!response->is_success())
    return s3_error_of(*response, parse_xml(response->body)["Error"], {token});
  if (response->is_too_large) return malformed_response("is too large");
  return std::string(trimmed(response->body));
}

Result<ExpiringKeys> keys_in_json(const Result<std::string>& body) {
  if (!body) return body.error();
  const std::optional<boost::json::object> document = parse_json_object(*body);
  if (!document) return malformed_response("is not a JSON object");
  // The keys become HTTP headers, which end at a zero byte.
  const auto field = [&document](const char* name) {
    const std::string text = text_in(*document, name);
    return text.substr(0, text.find('\0'));
  };
  return role_keys({field("AccessKeyId"), field("SecretAccessKey"), field("Token")},
                   field("Expiration"));
}

Result<ExpiringKeys> profile_keys(const ProfileLocation& location) {
  Result<Properties> profile = load_aws_profile(location);
  if (!profile) return profile.error();
  AwsKeys keys{(*profile)["aws_access_key_id"], (*profile)["aws_secret_access_key"],
               (*profile)["aws_session_token"]};
  if (keys.access_key_id.empty() || keys.secret_access_key.empty())
    return invalid_config("it lacks aws_access_key_id or aws_secret_access_key");
  return ExpiringKeys{std::move(keys)};
}

Result<ExpiringKeys> web_identity_keys(const WebIdentityRole& role, HttpPool& pool) {
  const Result<std::string> token = read_credential_file(role.token_file);
  if (!token) return token.error();
  const std::string form = encoded_query({{"Action", "AssumeRoleWithWebIdentity"},
                                          {"RoleArn", role.role_arn},
                                          {"RoleSessionName", role.session_name},
                                          {"Version", "2011-06-15"},
                                          {"WebIdentityToken", *token}});
  const HeaderMap headers = {{"content-type", "application/x-www-form-urlencoded"}};
  const Result<std::string> body =
      credential_body(pool, {"POST", role.sts_endpoint, headers, bytes_of(form)}, *token);
  if (!body) return body.error();
  const XmlElement keys = parse_xml(*body)["AssumeRoleWithWebIdentityResult"]["Credentials"];
  return role_keys(
      {keys["AccessKeyId"].text, keys["SecretAccessKey"].text, keys["SessionToken"].text},
      keys["Expiration"].text);
}

Result<ExpiringKeys> container_keys(const ContainerRole& role, HttpPool& pool) {
  const Result<std::string> token =
      role.token_file.empty() ? role.token : read_credential_file(role.token_file);
  if (!token) return token.error();
  const PooledRequest request{
      .url = role.url, .headers = {{"authorization", *token}}, .may_use_proxy = false};
  return keys_in_json(credential_body(pool, request, *token));
}

Result<ExpiringKeys> instance_keys(const InstanceRole& role, HttpPool& pool) {
  PooledRequest request{.method = "PUT",
                        .url = role.endpoint + "/latest/api/token",
                        .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "300"}},
                        .may_use_proxy = false};
  const Result<std::string> token = credential_body(pool, request, "");
  if (!token) return token.error();
  request.method = "GET";
  request.url = role.endpoint + "/latest/meta-data/iam/security-credentials/";
  request.headers = {{"x-aws-ec2-metadata-token", *token}};
  const Result<std::string> names = credential_body(pool, request, *token);
  if (!names) return names.error();
  request.url += names->substr(0, names->find_first_of("\r\n"));
  Result<ExpiringKeys> keys = keys_in_json(credential_body(pool, request, *token));
  if (keys) keys->outlives_expiry = true;
  return keys;
}

Result<ExpiringKeys> naming_source(const std::string& source, Result<ExpiringKeys> keys) {
  if (keys) return keys;
  return Error{keys.code(), "no credentials from " + source + ": " + keys.error().message};
}

}  // namespace

Result<ExpiringKeys> fetch_aws_keys(const CredentialSource& source, HttpPool& pool) {
  if (const auto* profile = std::get_if<ProfileLocation>(&source))
    return naming_source("the profile " + profile->name, profile_keys(*profile));
  if (const auto* role = std::get_if<WebIdentityRole>(&source))
    return naming_source("STS for the role " + role->role_arn, web_identity_keys(*role, pool));
  if (const auto* role = std::get_if<ContainerRole>(&source))
    return naming_source("the container's role", container_keys(*role, pool));
  if (const auto* role = std::get_if<InstanceRole>(&source))
    return naming_source("the instance's role", instance_keys(*role, pool));
  return ExpiringKeys{std::get<AwsKeys>(source)};
}

}  // namespace quokka
