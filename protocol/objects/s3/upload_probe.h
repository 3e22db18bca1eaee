// Finds out how an S3 store checks uploads.
#pragma once

#include <string>

#include "protocol/objects/s3/s3_client.h"

namespace quokka {

// Implements ObjectStore::probe_uploads. It gives the client the cheapest checksum with which the
// store accepts an intact upload and rejects a damaged one, both whole and in parts.
Status probe_s3_uploads(S3Client& client, const std::string& key);

}  // namespace quokka
