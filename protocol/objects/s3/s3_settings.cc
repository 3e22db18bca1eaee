#include "protocol/objects/s3/s3_settings.h"

#include <unistd.h>

#include "protocol/base/text_parts.h"
#include "protocol/client/http_client.h"
#include "protocol/client/libcurl.h"
#include "protocol/objects/object_key.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr std::string_view kHostLabelCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-";
constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._";
// These addresses are used only if quokka.remote.storage.credentials selects their role.
constexpr const char* kContainerEndpoint = "http://169.254.170.2";
constexpr const char* kInstanceEndpoint = "http://169.254.169.254";

bool consists_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

// A value and the name under which the user sets it. An empty value counts as not set.
struct NamedValue {
  std::string name;
  std::string value;

  bool is_set() const { return !value.empty(); }
  NamedValue or_else(const NamedValue& next) const {
    return is_set() || !next.is_set() ? *this : next;
  }
  NamedValue or_default(const std::string& fallback) const { return or_else({name, fallback}); }
  Error must(const std::string& rule) const { return invalid_config(name + " must " + rule); }
};

struct SettingSources {
  const StoreConfigs& configs;
  const AwsVariables& variables;
  ProfileLocation location = {};
  Properties profile = {};

  NamedValue config(const char* suffix) const {
    const std::string key = std::string(kStoreKeyPrefix) + suffix;
    return {key, configs.contains(key) ? std::string(trimmed(configs.at(key))) : ""};
  }
  NamedValue variable(const char* name) const {
    const char* const value = variables(name);
    return {name, value == nullptr ? "" : std::string(trimmed(value))};
  }
  NamedValue entry(const std::string& name) const {
    return {name + " in the profile " + location.name,
            profile.contains(name) ? profile.at(name) : ""};
  }
};

Status load_profile(SettingSources& from) {
  const std::string home = from.variable("HOME").value;
  const auto path = [&](const char* variable, const char* fallback) {
    const std::string given = from.variable(variable).or_default(fallback).value;
    if (!given.starts_with("~/")) return given;
    return home.empty() ? std::string() : home + given.substr(1);
  };
  const NamedValue name = from.config("profile").or_else(from.variable("AWS_PROFILE"));
  from.location = {name.or_default("default").value,
                   path("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"),
                   path("AWS_CONFIG_FILE", "~/.aws/config")};
  // A store whose keys are in its configs does not depend on the files of the user who runs it.
  if (from.config("access.key.id").is_set() && !from.config("profile").is_set()) return {};
  Result<Properties> profile = load_aws_profile(from.location);
  if (!profile) return profile.error();
  from.profile = std::move(*profile);
  if (!name.is_set() || !from.profile.empty()) return {};
  return invalid_config(name.name + " names the profile " + name.value + ", which is neither in '" +
                        from.location.credentials_file + "' nor in '" + from.location.config_file +
                        "'");
}

// Returns the URL without trailing slashes.
Result<std::string> endpoint_in(const NamedValue& setting) {
  std::string url = setting.value;
  while (url.ends_with('/')) url.pop_back();
  if (url.contains('@')) return setting.must("not contain a user name or password");
  if (url.find_first_of("?#") != std::string::npos || !check_http_url(url) ||
      authority_in(url).empty())
    return setting.must("be a URL such as https://host or http://host:port");
  return url;
}

// Reads a switch that is a variable and an entry of the profile.
Result<bool> aws_switch(const SettingSources& from, const char* variable, const char* entry) {
  const NamedValue setting = from.variable(variable).or_else(from.entry(entry)).or_default("false");
  const std::optional<bool> is_on = boolean_in(setting.value);
  if (!is_on) return setting.must("be true or false");
  return *is_on;
}

// `service` is s3 or sts.
Result<std::string> aws_endpoint(const SettingSources& from, const std::string& service,
                                 const std::string& region) {
  const Result<bool> is_fips = aws_switch(from, "AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint");
  if (!is_fips) return is_fips.error();
  const Result<bool> is_dual_stack =
      aws_switch(from, "AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint");
  if (!is_dual_stack) return is_dual_stack.error();
  const bool is_china = region.starts_with("cn-");
  if (*is_fips && is_china)
    return invalid_config(
        "the region " + region +
        " has no FIPS endpoints; unset AWS_USE_FIPS_ENDPOINT and use_fips_endpoint");
  // The ordinary STS of GovCloud is its FIPS endpoint.
  const bool is_gov_sts = service == "sts" && !*is_dual_stack && region.starts_with("us-gov-");
  std::string host = service + (*is_fips && !is_gov_sts ? "-fips" : "");
  std::string domain = is_china ? "amazonaws.com.cn" : "amazonaws.com";
  if (*is_dual_stack && service == "s3") host += ".dualstack";
  if (*is_dual_stack && service == "sts")
    domain = is_china ? "api.amazonwebservices.com.cn" : "api.aws";
  return "https://" + host + "." + region + "." + domain;
}

struct ServiceEndpoint {
  std::string url;
  bool is_custom = false;
};

Result<ServiceEndpoint> service_endpoint(const SettingSources& from, const std::string& service,
                                         const std::string& region) {
  const Result<bool> ignores_shared =
      aws_switch(from, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls");
  if (!ignores_shared) return ignores_shared.error();
  NamedValue given = from.config(service == "s3" ? "endpoint" : "sts.endpoint");
  if (!*ignores_shared) {
    given = given
                .or_else(
                    from.variable(service == "s3" ? "AWS_ENDPOINT_URL_S3" : "AWS_ENDPOINT_URL_STS"))
                .or_else(from.variable("AWS_ENDPOINT_URL"))
                .or_else(from.entry("services." + service + ".endpoint_url"))
                .or_else(from.entry("endpoint_url"));
  }
  const Result<std::string> url =
      given.is_set() ? endpoint_in(given) : aws_endpoint(from, service, region);
  if (!url) return url.error();
  return ServiceEndpoint{*url, given.is_set()};
}

Result<CredentialSource> fixed_keys(const NamedValue& id, const NamedValue& secret,
                                    const NamedValue& token) {
  if (!id.is_set()) return id.must("be set together with " + secret.name);
  if (!secret.is_set()) return secret.must("be set together with " + id.name);
  return CredentialSource(AwsKeys{id.value, secret.value, token.value});
}

Result<CredentialSource> web_identity(const SettingSources& from, const std::string& region,
                                      const NamedValue& token_file, const NamedValue& role,
                                      const NamedValue& session) {
  if (!role.is_set()) return role.must("be set together with " + token_file.name);
  const Result<ServiceEndpoint> endpoint = service_endpoint(from, "sts", region);
  if (!endpoint) return endpoint.error();
  return CredentialSource(WebIdentityRole{endpoint->url, token_file.value, role.value,
                                          session.or_default("quokka").value});
}

Result<CredentialSource> container_role(const SettingSources& from) {
  NamedValue relative = from.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (relative.is_set() && !relative.value.starts_with('/')) return relative.must("begin with /");
  if (relative.is_set()) relative.value = kContainerEndpoint + relative.value;
  const NamedValue full = from.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  const NamedValue url = from.config("credentials.endpoint").or_else(relative).or_else(full);
  if (!url.is_set())
    return url.must("be set, because neither " + relative.name + " nor " + full.name + " is");
  if (const Result<std::string> valid = endpoint_in(url); !valid) return valid.error();
  return CredentialSource(
      ContainerRole{url.value, from.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN").value,
                    from.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE").value});
}

Result<CredentialSource> instance_role(const SettingSources& from) {
  const Result<std::string> endpoint =
      endpoint_in(from.config("credentials.endpoint")
                      .or_else(from.variable("AWS_EC2_METADATA_SERVICE_ENDPOINT"))
                      .or_default(kInstanceEndpoint));
  if (!endpoint) return endpoint.error();
  return CredentialSource(InstanceRole{*endpoint});
}

Result<CredentialSource> profile_source(const SettingSources& from, const std::string& region) {
  if (const NamedValue file = from.entry("web_identity_token_file"); file.is_set())
    return web_identity(from, region, file, from.entry("role_arn"),
                        from.entry("role_session_name"));
  for (const char* name : {"role_arn", "credential_process", "sso_session", "sso_start_url"}) {
    if (const NamedValue entry = from.entry(name); entry.is_set())
      return invalid_config(
          entry.name +
          " is not supported; use a profile with aws_access_key_id or web_identity_token_file");
  }
  const NamedValue id = from.entry("aws_access_key_id"),
                   secret = from.entry("aws_secret_access_key");
  if (!id.is_set() && !secret.is_set())
    return invalid_config(
        "there are no credentials for quokka.remote.storage.url; set "
        "quokka.remote.storage.access.key.id and "
        "quokka.remote.storage.secret.access.key, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
        "or keys in the profile " +
        from.location.name + ", or quokka.remote.storage.credentials to container or instance");
  if (auto complete = fixed_keys(id, secret, {}); !complete) return complete;
  return CredentialSource(from.location);
}

Result<CredentialSource> choose_credentials(const SettingSources& from, const std::string& region) {
  const NamedValue kind = from.config("credentials").or_default("default");
  NamedValue id = from.config("access.key.id"), secret = from.config("secret.access.key");
  if (kind.value != "default" && kind.value != "container" && kind.value != "instance")
    return kind.must("be default, container or instance");
  if (id.is_set() || secret.is_set()) {
    if (kind.value != "default")
      return kind.must("be default if " + id.or_else(secret).name + " is set");
    return fixed_keys(id, secret, from.config("session.token"));
  }
  if (kind.value == "container") return container_role(from);
  if (kind.value == "instance") return instance_role(from);
  if (from.config("profile").is_set()) return profile_source(from, region);
  id = from.variable("AWS_ACCESS_KEY_ID");
  secret = from.variable("AWS_SECRET_ACCESS_KEY");
  if (id.is_set() || secret.is_set())
    return fixed_keys(id, secret, from.variable("AWS_SESSION_TOKEN"));
  if (const NamedValue file = from.variable("AWS_WEB_IDENTITY_TOKEN_FILE"); file.is_set())
    return web_identity(from, region, file, from.variable("AWS_ROLE_ARN"),
                        from.variable("AWS_ROLE_SESSION_NAME"));
  return profile_source(from, region);
}

// Returns the bucket.
Result<std::string> parse_store_url(const NamedValue& url, S3Settings& settings) {
  constexpr std::string_view scheme = "s3://";
  if (url.value.contains('@')) return url.must("not contain a user name or password");
  settings.url = url.value;
  while (settings.url.ends_with('/')) settings.url.pop_back();
  const std::string path =
      settings.url.starts_with(scheme) ? settings.url.substr(scheme.size()) : "";
  std::string bucket = path.substr(0, path.find('/'));
  if (!consists_of(bucket, kNameCharacters) || !check_object_key("", path) ||
      path.find_first_of("?#") != std::string::npos)
    return url.must(
        "be s3://bucket or s3://bucket/prefix; a host and port belong in "
        "quokka.remote.storage.endpoint");
  settings.prefix = (path + '/').substr(bucket.size() + 1);
  return bucket;
}

Status parse_address(const SettingSources& from, const std::string& bucket, S3Settings& settings) {
  const NamedValue region = from.config("region")
                                .or_else(from.variable("AWS_REGION"))
                                .or_else(from.variable("AWS_DEFAULT_REGION"))
                                .or_else(from.entry("region"))
                                .or_default("us-east-1");
  if (!consists_of(region.value, kNameCharacters))
    return region.must("be a name such as eu-west-1");
  settings.region = region.value;
  Result<ServiceEndpoint> endpoint = service_endpoint(from, "s3", region.value);
  if (!endpoint) return endpoint.error();
  // Amazon's wildcard certificate does not cover a bucket whose name has a dot.
  const bool prefers_path = endpoint->is_custom || !consists_of(bucket, kHostLabelCharacters);
  const NamedValue style = from.config("path.style").or_default(prefers_path ? "true" : "false");
  const std::optional<bool> is_path_style = boolean_in(style.value);
  if (!is_path_style) return style.must("be true or false");
  std::string& url = endpoint->url;
  settings.bucket_url =
      *is_path_style ? url + '/' + bucket : url.insert(url.find("://") + 3, bucket + '.');
  return {};
}

Status parse_transport(const SettingSources& from, S3Settings& settings) {
  const NamedValue ca = from.config("ca.location")
                            .or_else(from.variable("AWS_CA_BUNDLE"))
                            .or_else(from.entry("ca_bundle"));
  if (ca.is_set() && ::access(ca.value.c_str(), R_OK) != 0) return ca.must("be a readable file");
  settings.ca_file = ca.value;
  const NamedValue checksum = from.config("checksum").or_default("crc32c");
  if (checksum.value != "crc32c" && checksum.value != "md5")
    return checksum.must("be crc32c or md5");
  if (checksum.value == "md5" && !md5_checksum({}))
    return checksum.must("be crc32c, because OpenSSL provides no MD5 here");
  settings.checksum = checksum.value == "md5" ? S3Checksum::md5 : S3Checksum::crc32c;
  const Result<Duration> timeout = store_timeout_in(from.configs);
  if (!timeout) return timeout.error();
  settings.timeout = *timeout;
  return {};
}

Status parse_encryption(const SettingSources& from, S3Settings& settings) {
  const NamedValue kind = from.config("sse").or_default("none"),
                   key = from.config("sse.kms.key.id");
  const bool uses_kms = kind.value == "aws:kms" || kind.value == "aws:kms:dsse";
  if (!uses_kms && kind.value != "none" && kind.value != "AES256")
    return kind.must("be none, AES256, aws:kms or aws:kms:dsse");
  if (key.is_set() && !uses_kms)
    return kind.must("be aws:kms or aws:kms:dsse if " + key.name + " is set");
  if (kind.value != "none")
    settings.encryption_headers["x-amz-server-side-encryption"] = kind.value;
  if (key.is_set())
    settings.encryption_headers["x-amz-server-side-encryption-aws-kms-key-id"] = key.value;
  return {};
}

}  // namespace

Result<S3Settings> parse_s3_settings(const StoreConfigs& configs, const AwsVariables& variables) {
  SettingSources from{configs, variables};
  S3Settings settings;
  const Result<std::string> bucket = parse_store_url(from.config("url"), settings);
  if (!bucket) return bucket.error();
  if (!libcurl()) return invalid_config(kStoreUrlKey + (": " + libcurl().error().message));
  if (const Status loaded = load_profile(from); !loaded) return loaded.error();
  if (const Status parsed = parse_address(from, *bucket, settings); !parsed) return parsed.error();
  if (const Status parsed = parse_transport(from, settings); !parsed) return parsed.error();
  if (const Status parsed = parse_encryption(from, settings); !parsed) return parsed.error();
  Result<CredentialSource> credentials = choose_credentials(from, settings.region);
  if (!credentials) return credentials.error();
  settings.credentials = std::move(*credentials);
  return settings;
}

}  // namespace quokka
