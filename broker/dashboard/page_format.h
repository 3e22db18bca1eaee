// Parses the queries of the dashboard's JSON pages, and formats their responses.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/admin/admin_endpoint.h"
#include "protocol/base/result.h"

namespace quokka {

// Reads the parameters of a query such as "topic=orders&limit=10". It remembers the first invalid
// one, so that the caller checks only once. The query must outlive it.
class PageQuery {
 public:
  // The default and the maximum number of topics, partitions or members in one response.
  static constexpr size_t kRowsShown = 50, kRowsMax = 1000;

  explicit PageQuery(std::string_view query) : query_(query) {}

  // Returns nullopt if the parameter is missing or its percent-encoding is invalid.
  std::optional<std::string> text(std::string_view name);
  std::string required_text(std::string_view name);
  // Numbers are never negative.
  std::optional<int64_t> number(std::string_view name, int64_t max = INT64_MAX);
  int32_t required_id(std::string_view name);
  // The parameter `limit`, reduced to `max`.
  size_t limit(size_t fallback = kRowsShown, size_t max = kRowsMax);

  // A sentence about the first invalid parameter, or "".
  const std::string& error() const { return error_; }

 private:
  void reject(std::string_view name, const std::string& reason);

  const std::string_view query_;
  std::string error_;
};

AdminAnswer json_page(std::string body);
AdminAnswer error_page(int status, const std::string& sentence);

}  // namespace quokka
