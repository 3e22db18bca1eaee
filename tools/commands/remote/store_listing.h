// quokka remote list.
#pragma once

#include <ostream>

#include "tools/commands/remote/store_catalog.h"

namespace quokka {

// Reads one manifest for each partition. A damaged document does not end the listing, but makes it
// return an error.
Status list_store(ObjectStore& store, const TopicSelection& selection, std::ostream& out);

}  // namespace quokka
