#include "broker/security/certificate_renewal.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <map>
#include <set>

#include "protocol/base/testing/log_capture.h"

namespace quokka::test {
namespace {

struct Seen final : MetricSink {
  void gauge(std::string_view, std::string_view, const Labels& labels, double value) override {
    values[labels.begin()->second] = value;
  }
  void sample(std::string_view, std::string_view, std::string_view, double) override {}
  std::map<std::string, double> values;
};

class Renewal : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = std::filesystem::temp_directory_path() / "renewal-XXXXXX";
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    directory = name;
    settings.keystore_location = directory / "broker.pem";
    std::filesystem::copy("protocol/security/testdata/broker.pem", settings.keystore_location);
    tls =
        std::make_shared<CurrentTls>(TlsContext::make(settings, TlsContext::Side::server).value());
    renewal.watch("listener SSL", settings, TlsContext::Side::server, tls);
  }
  void TearDown() override { std::filesystem::remove_all(directory); }
  // Gives the file a new modification time, however fast the test runs.
  void touch() {
    written += std::chrono::hours(1);
    std::filesystem::last_write_time(settings.keystore_location, written);
  }

  std::filesystem::path directory;
  std::filesystem::file_time_type written = std::filesystem::file_time_type::clock::now();
  TlsSettings settings;
  std::shared_ptr<CurrentTls> tls;
  CertificateRenewal renewal;
};

TEST_F(Renewal, AChangedFileCountsUnlessItIsBroken) {
  const auto first = tls->get();
  renewal.look({});
  EXPECT_EQ(tls->get(), first) << "nothing changed";
  touch();
  renewal.look({});
  const auto second = tls->get();
  EXPECT_NE(second, first);
  std::ofstream(settings.keystore_location) << "half a file";
  touch();
  renewal.look({});
  EXPECT_EQ(tls->get(), second);
}

TEST_F(Renewal, ALostHostNameIsWarnedOf) {
  LogCapture log;
  std::filesystem::copy("protocol/security/testdata/other-name.pem", settings.keystore_location,
                        std::filesystem::copy_options::overwrite_existing);
  touch();
  renewal.look({});
  EXPECT_TRUE(log.contains("listener SSL is not valid for localhost, as the old one was"));
  EXPECT_EQ(tls->get()->host_names(), (std::set<std::string>{"127.0.0.1", "broker-2.example.com"}))
      << "the new certificate is in use";
}

TEST_F(Renewal, TheMetricCountsDown) {
  Seen seen;
  const WallTime expires = tls->get()->expires();
  renewal.collect(seen, {expires.ms - 5000});
  EXPECT_EQ(seen.values, (std::map<std::string, double>{{"listener SSL", 5}}));
}

}  // namespace
}  // namespace quokka::test
