// What most sources include of the libraries, parsed once a build (Makefile). Nobody includes it: each source still names what it uses.
#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "protocol/base/bytes.h"
#include "protocol/base/function.h"
#include "protocol/base/ids.h"
#include "protocol/base/log.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/base/topic_name.h"
#include "protocol/base/uuid.h"
