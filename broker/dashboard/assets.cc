#include "broker/dashboard/assets.h"

#include <array>

// Embeds the HTML, CSS and JavaScript files of this folder in the broker: .incbin copies the bytes
// of a file into the program, between two symbols. The Makefile compiles this source again when one
// of these files changes.
#define DASHBOARD_FILE(symbol, file)                                                            \
  __asm__(".pushsection .rodata\n" #symbol ":\n.incbin \"broker/dashboard/" file "\"\n" #symbol \
          "_end:\n"                                                                             \
          ".popsection\n");                                                                     \
  extern "C" const char symbol[], symbol##_end[]

DASHBOARD_FILE(quokka_dashboard_html, "dashboard.html");
DASHBOARD_FILE(quokka_dashboard_css, "dashboard.css");

// Applies X to the name of each JavaScript module.
// clang-format off
#define DASHBOARD_MODULES(X)                                                                  \
  X(broker_page) X(cells) X(dashboard) X(figures) X(findings) X(group_page) X(health)         \
  X(history_plots) X(known) X(overview_page) X(plots) X(record_formats) X(record_viewer)      \
  X(requests) X(rows) X(topic_page) X(words) X(balance_page) X(links_page) X(link_commands)
// clang-format on
#define EMBED_MODULE(name) DASHBOARD_FILE(quokka_##name##_js, #name ".js");
#define MODULE_ASSET(name)                \
  Asset{"/dashboard/" #name ".js",        \
        "text/javascript; charset=utf-8", \
        {quokka_##name##_js, quokka_##name##_js_end}},
DASHBOARD_MODULES(EMBED_MODULE)

namespace quokka {

std::span<const Asset> dashboard_assets() {
  static const std::array assets{
      Asset{"/", "text/html; charset=utf-8", {quokka_dashboard_html, quokka_dashboard_html_end}},
      Asset{"/dashboard/dashboard.css",
            "text/css; charset=utf-8",
            {quokka_dashboard_css, quokka_dashboard_css_end}},
      DASHBOARD_MODULES(MODULE_ASSET)};
  return assets;
}

}  // namespace quokka
