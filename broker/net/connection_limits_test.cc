#include "broker/net/connection_limits.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

namespace quokka {
namespace {

using Kind = ConnectionLimits::Admission::Kind;

constexpr MonoTime kBegin{1'000'000'000};

class Limits : public testing::Test {
 protected:
  void make(const ConnectionSettings& settings) {
    limits = std::make_shared<ConnectionLimits>(settings);
    limits->add_listener("BROKERS", true);
    limits->add_listener("CLIENTS", false);
  }
  // Returns how many connections a listener accepts within `time` if clients connect continuously.
  int accepted(const std::string& listener, Duration time) {
    int count = 0;
    const MonoTime end = now + time;
    while (now < end) {
      ConnectionLimits::Admission admission = limits->admit(listener, "10.0.0.1", now);
      count += admission.kind == Kind::admitted;
      now = now + std::max(admission.wait, Duration::micros(100));
    }
    return count;
  }

  std::shared_ptr<ConnectionLimits> limits;
  MonoTime now = kBegin;
};

TEST_F(Limits, ARateIsAnAverageOverTenSeconds) {
  ConnectionSettings settings;
  settings.all.new_per_second = 20;
  make(settings);
  EXPECT_NEAR(accepted("CLIENTS", Duration::seconds(1)), 220, 2) << "ten seconds' worth at once";
  EXPECT_NEAR(accepted("CLIENTS", Duration::seconds(30)), 600, 2);
  now = now + Duration::seconds(60);
  EXPECT_NEAR(accepted("CLIENTS", Duration::seconds(1)), 220, 2)
      << "what came long ago does not count";
}

TEST_F(Limits, ALoweredRateDoesNotPunishForLongAgo) {
  ConnectionSettings settings;
  settings.all.new_per_second = 1000;
  make(settings);
  accepted("CLIENTS", Duration::seconds(5));
  settings.all.new_per_second = 2;
  limits->set(settings);
  EXPECT_NEAR(accepted("CLIENTS", Duration::seconds(60)), 120, 5);
  settings.all.new_per_second = 0;
  limits->set(settings);
  EXPECT_NEAR(accepted("CLIENTS", Duration::seconds(10)), 10, 1)
      << "Kafka delays by a second at most";
}

TEST_F(Limits, TheBrokersOwnListenerHasOnlyItsOwnLimits) {
  ConnectionSettings settings;
  settings.all = {3, 1};
  settings.listeners["BROKERS"] = {5, INT32_MAX};
  make(settings);
  std::vector<ConnectionLimits::Admission> connections;
  const auto connect = [&](const std::string& listener) {
    connections.push_back(limits->admit(listener, "10.0.0.1", now));
    return connections.back().wait;
  };
  for (int i = 0; i < 3; ++i) EXPECT_EQ(connect("BROKERS"), Duration());
  EXPECT_TRUE(limits->is_full("CLIENTS")) << "connections of brokers count in all";
  EXPECT_FALSE(limits->is_full("BROKERS"));
  for (int i = 0; i < 2; ++i) EXPECT_EQ(connect("BROKERS"), Duration());
  EXPECT_TRUE(limits->is_full("BROKERS"));
  connections.pop_back();
  EXPECT_FALSE(limits->is_full("BROKERS"));

  limits->remove_listener("CLIENTS");
  EXPECT_TRUE(limits->is_full("BROKERS")) << "clients use the same listener now";
}

TEST_F(Limits, ExtraConnectionsAreBoundedAndTakeNoPlaceOfAClient) {
  ConnectionSettings settings;
  settings.all.connections = 1;
  make(settings);
  limits->remove_listener("CLIENTS");
  std::vector<ConnectionLimits::Admission> extra;
  while (limits->has_room_for_extra() && extra.size() < 10'000)
    extra.push_back(limits->admit("BROKERS", "10.0.0.1", now, /*is_extra=*/true));
  EXPECT_EQ(std::ssize(extra), ConnectionLimits::kExtraMax);
  EXPECT_FALSE(limits->is_full("BROKERS"));
  const ConnectionLimits::Admission client = limits->admit("BROKERS", "10.0.0.2", now);
  extra.clear();
  EXPECT_TRUE(limits->is_full("BROKERS"));
  EXPECT_TRUE(limits->has_room_for_extra());
}

TEST_F(Limits, AnAddressIsDominantOnlyWithAQuarterOfTheConnections) {
  make({});
  EXPECT_EQ(limits->dominant_address(), "");
  std::vector<ConnectionLimits::Admission> connections;
  for (const int host : {1, 2, 3, 4, 5, 6, 7})
    connections.push_back(limits->admit("CLIENTS", "10.0.0." + std::to_string(host), now));
  EXPECT_EQ(limits->dominant_address(), "");
  connections.push_back(limits->admit("CLIENTS", "10.0.0.4", now));
  EXPECT_EQ(limits->dominant_address(), "10.0.0.4");
  connections.push_back(limits->admit("CLIENTS", "10.0.0.8", now));
  EXPECT_EQ(limits->dominant_address(), "");
  connections.pop_back();
  EXPECT_EQ(limits->dominant_address(), "10.0.0.4");
}

TEST_F(Limits, AListenerWithoutItsOwnLimitsHasThoseOfTheBroker) {
  ConnectionSettings settings;
  settings.all = {2, 1};
  make(settings);
  std::vector<ConnectionLimits::Admission> connections;
  for (int i = 0; i < 2; ++i) connections.push_back(limits->admit("BROKERS", "10.0.0.1", now));
  EXPECT_TRUE(limits->is_full("BROKERS"));
  EXPECT_NEAR(accepted("BROKERS", Duration::seconds(100)), 108, 1);
}

TEST_F(Limits, AnAddressThatConnectsTooFastIsRefused) {
  make({});
  limits->set_ip_rate("10.0.0.1", 3);
  limits->set_ip_rate(std::nullopt, 1);
  const auto refused = [&](const std::string& address) {
    int count = 0;
    for (int i = 0; i < 50; ++i) {
      const ConnectionLimits::Admission admission = limits->admit("CLIENTS", address, now);
      if (admission.kind != Kind::too_fast) continue;
      ++count;
      EXPECT_FALSE(admission.place);
      EXPECT_GT(admission.wait, Duration());
      EXPECT_LE(admission.wait, Duration::seconds(1));
    }
    return count;
  };
  EXPECT_EQ(refused("10.0.0.1"), 20);
  EXPECT_EQ(refused("10.0.0.2"), 40);
  now = now + Duration::seconds(5);
  EXPECT_EQ(refused("10.0.0.1"), 35) << "who was refused did not use up what it may";
  limits->set_ip_rate(std::nullopt, std::nullopt);
  EXPECT_EQ(refused("10.0.0.2"), 0);
  limits->set_ip_rate("10.0.0.1", std::nullopt);
  EXPECT_EQ(refused("10.0.0.1"), 0);
}

}  // namespace
}  // namespace quokka
