// Settings of a RecordProducer that pipelines its requests, for the tools that measure or verify.
#pragma once

#include "protocol/base/properties.h"
#include "protocol/base/result.h"
#include "tools/client/record_producer.h"

namespace quokka {

// Reads the keys of Kafka's producer. INVALID_CONFIG names the key, its value and the valid values.
Result<ProducerSettings> pipelined_producer_settings(const Properties& properties);

}  // namespace quokka
