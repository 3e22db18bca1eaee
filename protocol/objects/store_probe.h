// Tries out everything that tiered storage relies on, before any record depends on it.
#pragma once

#include "protocol/objects/object_store.h"

namespace quokka {

// The probe writes and deletes only below this folder, which holds nothing else.
inline constexpr const char* kProbeFolder = "probes/";

// Tests conditional writes that must succeed and that must fail, reads, listings, checksums,
// multipart uploads and deletion, with one small object. `store` adapts to the findings. Blocks,
// and may run on several brokers at once.
//
// INVALID_CONFIG names what the store lacks. After any other error, the probe has no result yet.
Status probe_store(ObjectStore& store);

}  // namespace quokka
