// The Makefile precompiles these headers, which at least a quarter of the batches use and which
// rarely change. No source includes this file: each still names the headers that it uses.
#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstring>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <boost/container/deque.hpp>
#include <boost/container/small_vector.hpp>
#include <boost/json/value.hpp>

#include "coord/view/cluster_view.h"
#include "coord/znodes/config.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/backoff.h"
#include "protocol/base/bytes.h"
#include "protocol/base/function.h"
#include "protocol/base/ids.h"
#include "protocol/base/log.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/properties.h"
#include "protocol/base/result.h"
#include "protocol/base/scope.h"
#include "protocol/base/serial.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/time.h"
#include "protocol/base/topic_name.h"
#include "protocol/base/uuid.h"
#include "protocol/client/typed_call.h"
#include "protocol/messages/api_table.h"
#include "protocol/messages/metadata.h"
#include "protocol/records/compression.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/validate.h"

#ifdef __clang__
#include "scripts/dev/precompiled_templates.h"
#endif
