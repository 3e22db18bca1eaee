// Chooses the proxy of an HTTP request from JVM system properties, as Java does.
#pragma once

#include <string>

#include "protocol/base/properties.h"

namespace quokka {

// Returns a proxy URL for libcurl, or "" for a direct connection. `scheme` is http or https, and
// `host` is in lower case, with brackets around an IPv6 address.
//
// The first of <scheme>.proxyHost, proxyHost and socksProxyHost that is set names the proxy. Hosts
// in http.nonProxyHosts bypass it. So does loopback, unless that property is set and empty.
std::string http_proxy_for(const Properties& java_properties, const std::string& scheme,
                           const std::string& host);

}  // namespace quokka
