// Reads the JAAS file that Kafka brokers get through
// KAFKA_OPTS=-Djava.security.auth.login.config=<JAAS file>. Its section KafkaServer applies to all
// listeners, and <listener>.KafkaServer to one.
#pragma once

#include "broker/config/broker_config.h"

namespace quokka {

// Adds the JAAS entries to `sources.fixed` as
// listener.name.<listener>.<mechanism>.sasl.jaas.config, unless that key is set. An asterisk as
// <listener> stands for all listeners. Disabled mechanisms are included, because they may be
// enabled while the broker runs. `java_properties` are the -D options in KAFKA_OPTS. An
// INVALID_CONFIG error names the file, but never a password.
Status add_jaas_logins(const Properties& java_properties, ConfigSources& sources);

}  // namespace quokka
