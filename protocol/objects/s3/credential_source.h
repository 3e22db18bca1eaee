// The sources of the keys that sign requests.
#pragma once

#include <optional>
#include <string>
#include <variant>

#include "protocol/objects/s3/aws_profile.h"
#include "protocol/objects/s3/signature.h"

namespace quokka {

// STS exchanges the token for the keys of the role, as on EKS with IAM roles for service accounts.
struct WebIdentityRole {
  std::string sts_endpoint;
  std::string token_file;
  std::string role_arn;
  std::string session_name;
};

// The role of an ECS task or an EKS pod identity.
struct ContainerRole {
  std::string url;
  std::string token;
  std::string token_file;  // It takes precedence over `token`.
};

// The role of an EC2 instance, from version 2 of its metadata service.
struct InstanceRole {
  std::string endpoint;
};

using CredentialSource =
    std::variant<AwsKeys, ProfileLocation, WebIdentityRole, ContainerRole, InstanceRole>;

struct ExpiringKeys {
  AwsKeys keys;
  std::optional<WallTime> expires_at = std::nullopt;
  // While Amazon cannot renew the keys of an instance role, S3 accepts them past their date.
  bool outlives_expiry = false;
};

// Makes one attempt, and reads the source's files again. An error names the source.
Result<ExpiringKeys> fetch_aws_keys(const CredentialSource& source, HttpPool& pool);

}  // namespace quokka
