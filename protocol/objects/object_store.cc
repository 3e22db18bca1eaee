#include "protocol/objects/object_store.h"

#include <algorithm>

namespace quokka {

ObjectBody body_of(Bytes content) {
  return {static_cast<int64_t>(content.size()), [content](int64_t position, MutableBytes into) {
            std::copy_n(content.begin() + position, into.size(), into.begin());
            return Status();
          }};
}

}  // namespace quokka
