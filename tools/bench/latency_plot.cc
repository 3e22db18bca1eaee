#include "tools/bench/latency_plot.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <iterator>

namespace quokka {
namespace {

constexpr double kLeft = 70, kTop = 20, kWidth = 560, kHeight = 320,
                 kLegendAt = kLeft + kWidth + 20;
constexpr double kDecadesMax = 5;  // the x axis ends at the 99.999th percentile

// Returns the x position of a percentile, which is given as the share of samples above it.
double plot_x(double longer) {
  return kLeft + kWidth * (std::log10(1 / longer) - std::log10(2)) / (kDecadesMax - std::log10(2));
}

struct PlotScale {
  int first, last;  // powers of ten, in microseconds

  double y(double us) const {
    return kTop + kHeight * (last - std::log10(std::max(us, 1.0))) / (last - first);
  }
};

PlotScale scale_of(const std::vector<LatencyCurve>& curves) {
  double least = 1e12, most = 1;
  for (const LatencyCurve& curve : curves) {
    least = std::min(least,
                     static_cast<double>(std::max<int64_t>(curve.latencies.percentile(0.5).us, 1)));
    most = std::max(most, static_cast<double>(curve.latencies.percentile(1).us));
  }
  const int first = static_cast<int>(std::floor(std::log10(std::min(least, most))));
  return {first, std::max(first + 1, static_cast<int>(std::ceil(std::log10(most))))};
}

std::string axes(const PlotScale& scale) {
  std::string svg;
  for (int power = scale.first; power <= scale.last; ++power) {
    const double y = scale.y(std::pow(10, power));
    fmt::format_to(std::back_inserter(svg),
                   "<path d=\"M{} {:.1f}h{}\" stroke=\"#ccc\"/><text x=\"{}\" y=\"{:.1f}\" "
                   "text-anchor=\"end\">{:g} ms</text>\n",
                   kLeft, y, kWidth, kLeft - 6, y + 4, std::pow(10, power - 3));
  }
  for (const auto& [longer, text] :
       {std::pair{0.5, "50 %"}, std::pair{0.1, "90 %"}, std::pair{1e-2, "99 %"},
        std::pair{1e-3, "99.9 %"}, std::pair{1e-4, "99.99 %"}})
    fmt::format_to(std::back_inserter(svg),
                   "<path d=\"M{:.1f} {}v{}\" stroke=\"#ccc\"/><text x=\"{:.1f}\" y=\"{}\" "
                   "text-anchor=\"middle\">{}</text>\n",
                   plot_x(longer), kTop, kHeight, plot_x(longer), kTop + kHeight + 18, text);
  return svg;
}

}  // namespace

std::string latency_plot(const std::vector<LatencyCurve>& curves) {
  constexpr std::array kColours = {"#2f6f9f", "#c9973f", "#5a9f4f",
                                   "#a3479a", "#c4503c", "#555555"};
  constexpr int kSteps = 100;
  const PlotScale scale = scale_of(curves);
  std::string svg = fmt::format(
      "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{}\" height=\"{}\" style=\"font:12px "
      "sans-serif;background:white\">\n",
      kLegendAt + 170,
      std::max(kTop + kHeight + 30, kTop + 18 * static_cast<double>(curves.size()) + 10));
  svg += axes(scale);
  for (size_t i = 0; i < curves.size(); ++i) {
    const Latencies& latencies = curves[i].latencies;
    const char* colour = kColours[i % kColours.size()];
    std::string points, end;
    for (int step = 0; step <= kSteps; ++step) {
      const double longer =
          std::pow(10, -std::log10(2) - (kDecadesMax - std::log10(2)) * step / kSteps);
      // Stop where there are too few samples for the percentile.
      if (longer * static_cast<double>(latencies.count()) < 1) break;
      const double x = plot_x(longer),
                   y = scale.y(static_cast<double>(latencies.percentile(1 - longer).us));
      fmt::format_to(std::back_inserter(points), "{:.1f},{:.1f} ", x, y);
      end = fmt::format("<circle cx=\"{:.1f}\" cy=\"{:.1f}\" r=\"3\" fill=\"{}\"/>", x, y, colour);
    }
    fmt::format_to(std::back_inserter(svg),
                   "<polyline points=\"{}\" fill=\"none\" stroke=\"{}\" "
                   "stroke-width=\"2\"/>{}<text x=\"{}\" y=\"{}\" fill=\"{}\">{}</text>\n",
                   points, colour, end, kLegendAt, kTop + 12 + 18 * static_cast<double>(i), colour,
                   curves[i].name);
  }
  return svg + "</svg>\n";
}

}  // namespace quokka
