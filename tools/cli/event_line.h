// Events as the verifiable producer and consumer print them for test programs.
#pragma once

#include "protocol/base/time.h"

namespace boost::json {
class object;
}  // namespace boost::json

namespace quokka {

// {"timestamp":1714577400000,"name":"records_consumed",...}
void print_event(WallTime now, const char* name, const boost::json::object& fields);
void print_event(WallTime now, const char* name);

}  // namespace quokka
