// Resolves the configs, the AWS_* variables and the AWS profile into the settings of an S3 store.
// docs/guides/object-stores.md has the order of precedence.
#pragma once

#include <functional>
#include <string>

#include "protocol/objects/open_store.h"
#include "protocol/objects/s3/credential_source.h"

namespace quokka {

// In the order of preference. The signature of a request carries the SHA-256.
enum class S3Checksum { crc32c, md5, sha256 };

struct S3Settings {
  std::string url;         // s3://bucket/prefix, without a trailing slash.
  std::string bucket_url;  // The bucket's http or https URL, without a trailing slash.
  std::string prefix;      // Empty, or ends with '/'.
  std::string region;
  std::string ca_file;
  CredentialSource credentials;
  S3Checksum checksum = S3Checksum::crc32c;  // The first that the probe tries.
  HeaderMap encryption_headers;              // For the requests that create an object.
  Duration timeout = Duration::seconds(10);

  // These have no config key. Tests lower them.
  int64_t part_bytes = 16 << 20;
  size_t keys_per_request_max = 1000;
  Duration first_backoff = Duration::millis(100);
};

// getenv, or a replacement.
using AwsVariables = std::function<const char*(const char* name)>;

// Reads the profile's files and sends no request. An error is INVALID_CONFIG. It quotes no URL,
// because a malformed one may contain a password.
Result<S3Settings> parse_s3_settings(const StoreConfigs& configs, const AwsVariables& variables);

}  // namespace quokka
