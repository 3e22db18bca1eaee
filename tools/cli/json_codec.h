// Converts a message to JSON with Kafka's field names, such as {"transactionalId":"a"}. It omits
// fields that the version lacks, and tagged fields that have their default. Bytes become base64.
#pragma once

#include "protocol/wire/codec.h"

namespace boost::json {
class value;
}  // namespace boost::json

namespace quokka {

boost::json::value json_of_object(void* message, const ElementType& type,
                                  const MessageSchema& schema, int16_t version);

}  // namespace quokka
