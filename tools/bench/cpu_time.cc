#include "tools/bench/cpu_time.h"

#include <unistd.h>

#include <fstream>
#include <sstream>

namespace quokka {

Result<Duration> processor_time(const std::vector<int32_t>& processes) {
  int64_t ticks = 0;
  for (const int32_t process : processes) {
    std::ifstream file("/proc/" + std::to_string(process) + "/stat");
    std::string line;
    std::getline(file, line);
    // The second field is the program's name, which may contain spaces.
    const size_t name_end = line.rfind(')');
    if (name_end == std::string::npos)
      return invalid_request("there is no process " + std::to_string(process));
    std::istringstream fields(line.substr(name_end + 1));
    std::string skipped;
    for (int field = 3; field < 14; ++field) fields >> skipped;
    int64_t user = 0, system = 0;
    fields >> user >> system;
    ticks += user + system;
  }
  return Duration::micros(ticks * 1000000 / sysconf(_SC_CLK_TCK));
}

}  // namespace quokka
