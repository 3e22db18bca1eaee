// Prints the JSON events of the verifiable producer and consumer, which test programs parse.
#pragma once

#include <string>

#include "protocol/base/time.h"

namespace boost::json {
class object;
}  // namespace boost::json

namespace quokka {

// {"timestamp":1714577400000,"name":"records_consumed",...}
std::string event_line(WallTime now, const char* name, const boost::json::object& fields);
void print_event(WallTime now, const char* name, const boost::json::object& fields);
void print_event(WallTime now, const char* name);

}  // namespace quokka
