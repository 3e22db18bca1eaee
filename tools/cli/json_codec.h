// A message as JSON with the names that Kafka's own JSON has: {"transactionalId":"a"}. Fields that
// the version lacks are left out, and tags that have their default. Bytes are base64.
#pragma once

#include "protocol/wire/codec.h"

namespace boost::json {
class value;
}  // namespace boost::json

namespace quokka {

boost::json::value json_of_object(void* message, const ElementType& type,
                                  const MessageSchema& schema, int16_t version);

}  // namespace quokka
