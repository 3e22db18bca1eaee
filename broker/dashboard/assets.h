// The files of the dashboard's page, compiled into the broker.
#pragma once

#include <span>
#include <string_view>

namespace quokka {

struct Asset {
  std::string_view path;  // the URL path, such as "/dashboard/plots.js"
  std::string_view content_type;
  std::string_view content;
};

std::span<const Asset> dashboard_assets();

}  // namespace quokka
