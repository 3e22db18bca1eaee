// Settings of a PipelinedProducer from properties with the keys of Kafka's producers.
#pragma once

#include "protocol/base/properties.h"
#include "protocol/base/result.h"
#include "tools/client/pipelined_producer.h"

namespace quokka {

// INVALID_CONFIG names the key, its value and what is possible.
Result<PipelinedProducerSettings> pipelined_producer_settings(const Properties& properties);

}  // namespace quokka
