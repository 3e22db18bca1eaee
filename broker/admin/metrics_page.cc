#include "broker/admin/metrics_page.h"

#include "broker/metrics/jmx_names.h"
#include "broker/metrics/process_metrics.h"

namespace quokka {

AdminAnswer metrics_page(const Registry& metrics, const std::string& query) {
  constexpr std::string_view kNames = "names=";
  std::string_view names, rest = query;
  while (!rest.empty()) {
    const std::string_view parameter = rest.substr(0, rest.find('&'));
    if (parameter.starts_with(kNames)) names = parameter.substr(kNames.size());
    rest.remove_prefix(std::min(parameter.size() + 1, rest.size()));
  }
  if (!names.empty() && names != "jmx")
    return {.status = 400,
            .body = "names is jmx, or left out for the names of the documentation\n"};
  std::string text = metrics.render();
  if (!names.empty()) text = in_jmx_names(text);
  return {.status = 200,
          .content_type = "text/plain; version=0.0.4; charset=utf-8",
          .body = std::move(text += render_process_metrics())};
}

}  // namespace quokka
