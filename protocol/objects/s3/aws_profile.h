// Reads the files that AWS tools share: ~/.aws/credentials, ~/.aws/config and token files.
#pragma once

#include <string>

#include "protocol/base/properties.h"
#include "protocol/base/result.h"

namespace quokka {

struct ProfileLocation {
  std::string name;
  std::string credentials_file;
  std::string config_file;
};

// The profile's entries from both files. Those of the credentials file win. The result is empty if
// neither file has the profile. An absent file is no error. A nested entry has a name such as
// s3.addressing_style, or services.s3.endpoint_url if it is in the profile's services section.
Result<Properties> load_aws_profile(const ProfileLocation& location);

// The text of a small file, without a byte order mark and without blanks around it. An error is
// INVALID_CONFIG and names the file.
Result<std::string> read_credential_file(const std::string& path);

}  // namespace quokka
