#include "tools/cli/event_line.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <iostream>

namespace quokka {

std::string event_line(WallTime now, const char* name, const boost::json::object& fields) {
  boost::json::object event{{"timestamp", now.ms}, {"name", name}};
  for (const auto& [key, value] : fields) event[key] = value;
  return boost::json::serialize(event) + "\n";
}

void print_event(WallTime now, const char* name, const boost::json::object& fields) {
  std::cout << event_line(now, name, fields);
}

void print_event(WallTime now, const char* name) { print_event(now, name, {}); }

}  // namespace quokka
