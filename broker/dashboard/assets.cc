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
DASHBOARD_FILE(quokka_dashboard_js, "dashboard.js");
DASHBOARD_FILE(quokka_figures_js, "figures.js");
DASHBOARD_FILE(quokka_plots_js, "plots.js");
DASHBOARD_FILE(quokka_rows_js, "rows.js");
DASHBOARD_FILE(quokka_words_js, "words.js");

namespace quokka {

std::span<const Asset> dashboard_assets() {
  constexpr std::string_view script = "text/javascript; charset=utf-8";
  static const std::array assets{
      Asset{"/", "text/html; charset=utf-8", {quokka_dashboard_html, quokka_dashboard_html_end}},
      Asset{"/dashboard/dashboard.css",
            "text/css; charset=utf-8",
            {quokka_dashboard_css, quokka_dashboard_css_end}},
      Asset{"/dashboard/dashboard.js", script, {quokka_dashboard_js, quokka_dashboard_js_end}},
      Asset{"/dashboard/figures.js", script, {quokka_figures_js, quokka_figures_js_end}},
      Asset{"/dashboard/plots.js", script, {quokka_plots_js, quokka_plots_js_end}},
      Asset{"/dashboard/rows.js", script, {quokka_rows_js, quokka_rows_js_end}},
      Asset{"/dashboard/words.js", script, {quokka_words_js, quokka_words_js_end}},
  };
  return assets;
}

}  // namespace quokka
