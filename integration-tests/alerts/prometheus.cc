#include "integration-tests/alerts/prometheus.h"

#include <fmt/format.h>
#include <stdlib.h>
#include <unistd.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <filesystem>
#include <fstream>
#include <regex>
#include <stdexcept>

#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/promises/stored_cluster.h"
#include "protocol/client/http_client.h"

namespace quokka {
namespace {

namespace json = boost::json;

constexpr Duration kResponseTimeout = Duration::seconds(30);

// Throws if nothing matches, so that Prometheus never scrapes the targets that the file names.
std::string with_value(const std::string& yaml, const std::string& key, const std::string& value) {
  const std::regex line("( " + key + ": ).*");
  if (!std::regex_search(yaml, line)) throw std::runtime_error("no " + key + " in\n" + yaml);
  return std::regex_replace(yaml, line, "$01" + value);
}

void write_configs(const std::string& directory, const std::vector<std::string>& targets) {
  const std::string list = json::serialize(json::array(targets.begin(), targets.end()));
  std::string config = with_value(text_of_file("config/prometheus.yml"), "targets", list);
  config = with_value(config, "scrape_interval", "1s");
  config = with_value(config, "evaluation_interval", "250ms");
  std::ofstream(directory + "/prometheus.yml") << config << "  - job_name: default-names\n"
                                               << "    scrape_interval: 3s\n"
                                               << "    static_configs: [targets: " << list << "]\n";
  std::ofstream(directory + "/prometheus-alerts.yml")
      << with_value(text_of_file("config/prometheus-alerts.yml"), "for", "250ms");
}

std::string text_at(const json::value& parent, std::string_view pointer) {
  return std::string(parent.at_pointer(pointer).as_string());
}

json::value prometheus_api(const std::string& address, const std::string& path) {
  const Result<HttpResponse> response =
      send_http({"http://" + address + "/api/v1/" + path, nullptr, kResponseTimeout});
  if (!response) throw std::runtime_error(path + ": " + response.error().message);
  if (response->status != 200) throw std::runtime_error(path + ": " + response->body);
  return json::parse(response->body).at("data");
}

}  // namespace

std::string Prometheus::programs_directory() {
  for (const std::string directory : {"build/prometheus", "/usr/bin"})
    if (::access((directory + "/prometheus").c_str(), X_OK) == 0) return directory;
  return "";
}

Prometheus::Prometheus(const std::vector<std::string>& targets)
    : directory_("/tmp/quokka-prometheus-XXXXXX"),
      address_("127.0.0.1:" + std::to_string(free_port())) {
  if (::mkdtemp(directory_.data()) == nullptr)
    throw std::runtime_error("cannot create " + directory_);
  write_configs(directory_, targets);
  child_.start(
      {programs_directory() + "/prometheus", "--config.file=" + directory_ + "/prometheus.yml",
       "--storage.tsdb.path=" + directory_ + "/data", "--web.listen-address=" + address_},
      directory_ + "/log");
  const auto is_ready = [&] {
    return fetch_http({"http://" + address_ + "/-/ready", nullptr, kResponseTimeout}).ok();
  };
  if (!eventually(60'000, [&] { return !child_.runs() || is_ready(); }) || !child_.runs())
    throw std::runtime_error("Prometheus did not start:\n" + child_.last_lines());
}

Prometheus::~Prometheus() {
  child_.kill();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

size_t Prometheus::count(const std::string& expression) const {
  std::string path = "query?query=";
  for (const char c : expression) path += fmt::format("%{:02X}", static_cast<unsigned char>(c));
  return prometheus_api(address_, path).at("result").as_array().size();
}

std::set<std::string> Prometheus::alert_names() const {
  const json::value response = prometheus_api(address_, "rules");
  std::set<std::string> names;
  for (const json::value& group : response.at("groups").as_array()) {
    for (const json::value& rule : group.at("rules").as_array()) {
      if (rule.at("health") == "err") throw std::runtime_error(json::serialize(rule));
      if (rule.at("type") == "alerting") names.insert(text_at(rule, "/name"));
    }
  }
  return names;
}

std::vector<PrometheusAlert> Prometheus::alerts() const {
  const json::value response = prometheus_api(address_, "alerts");
  std::vector<PrometheusAlert> all;
  for (const json::value& alert : response.at("alerts").as_array())
    all.push_back({text_at(alert, "/labels/alertname"), text_at(alert, "/annotations/summary"),
                   alert.at("state") == "firing"});
  return all;
}

std::string Prometheus::state() const {
  std::string text = "Prometheus reports:\n";
  for (const PrometheusAlert& alert : alerts())
    text += fmt::format("  {} ({}): {}\n", alert.name, alert.is_firing ? "firing" : "pending",
                        alert.summary);
  const json::value response = prometheus_api(address_, "targets");
  for (const json::value& target : response.at("activeTargets").as_array())
    if (target.at("health") != "up")
      text += fmt::format("  {} is {}: {}\n", text_at(target, "/scrapeUrl"),
                          text_at(target, "/health"), text_at(target, "/lastError"));
  return text;
}

}  // namespace quokka
