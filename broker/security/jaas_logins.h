// The users and logins that Java's brokers are given by
// KAFKA_OPTS=-Djava.security.auth.login.config=<JAAS file>, in its section KafkaServer, or
// <listener>.KafkaServer for one listener.
#pragma once

#include "broker/config/broker_config.h"

namespace quokka {

// Adds them to `sources.fixed` as listener.name.<listener>.<mechanism>.sasl.jaas.config, where that
// key is not set, with an asterisk for all listeners. Also those of mechanisms that are not
// enabled: that may change while the broker runs. `java_properties` are the -D options in
// KAFKA_OPTS. INVALID_CONFIG names the file, and never a password.
Status add_jaas_logins(const Properties& java_properties, ConfigSources& sources);

}  // namespace quokka
