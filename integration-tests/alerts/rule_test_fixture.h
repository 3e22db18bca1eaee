// Runs the rules of config/prometheus-alerts.yml in promtool, on series that the test makes up.
#pragma once

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "integration-tests/alerts/prometheus.h"
#include "protocol/base/testing/config_files.h"

namespace quokka {

class RuleTestFixture : public ::testing::Test {
 protected:
  void SetUp() override {
    if (Prometheus::programs_directory().empty()) GTEST_SKIP() << "Prometheus is missing";
  }

  // The series has the value `quiet` for ten minutes, and then the value `firing`.
  void add(const std::string& series, int quiet, int firing) {
    input_ += fmt::format("{{series: '{}', values: '{}+0x10 {}+0x15'}},", series, quiet, firing);
  }
  // The name of the test begins with that of the alert.
  void expect_alert(const std::string& labels, const std::string& summary) const {
    const std::string test = ::testing::UnitTest::GetInstance()->current_test_info()->name();
    constexpr std::string_view kRuleTest = R"(
rule_files: ['{0}']
tests:
  - interval: 1m
    input_series: [{1}]
    alert_rule_test:
      - {{eval_time: 11m, alertname: {2}}}
      - eval_time: 25m
        alertname: {2}
        exp_alerts: [{{exp_labels: {{{3}}}, exp_annotations: {{summary: '{4}'}}}}]
)";
    const ConfigFiles files;
    const std::string rules = std::filesystem::absolute("config/prometheus-alerts.yml");
    const std::string path = files.write(
        "test.yml",
        fmt::format(kRuleTest, rules, input_, test.substr(0, test.find("When")), labels, summary));
    Child promtool;
    promtool.start({Prometheus::programs_directory() + "/promtool", "test", "rules", path},
                   path + ".log");
    EXPECT_EQ(promtool.wait(90'000), 0) << promtool.last_lines();
  }

  std::string input_;
};

}  // namespace quokka
