#include "coord/controller/runner/control_requests.h"

#include <gtest/gtest.h>

#include "protocol/messages/stop_replica.h"
#include "protocol/wire/reader.h"

namespace quokka {
namespace {

int32_t epoch_in_stop_replica(bool remove, const InterBrokerVersions& versions,
                              const Picture& picture = {}) {
  const StopReplicaSend send{
      BrokerId(2), BrokerEpoch(1), {{{"t", PartitionIndex(0)}, LeaderEpoch(5), remove}}};
  const std::vector<AddressedRequest> made = control_requests(
      send, BrokerId(1), TermStamp::begin(ControllerEpoch(1), 0), picture, "PLAINTEXT", versions);
  const std::string& body = made.at(0).request.head;
  Arena arena = Arena::for_frame(body.size());
  const auto request = decode<StopReplicaRequest>(bytes_of(body), versions.stop_replica, arena);
  return request->topic_states[0].partition_states[0].leader_epoch.value;
}

TEST(ControlRequests, ARemovalHasNoLeaderEpochForBrokersThatNeedAHigherOne) {
  InterBrokerVersions versions;
  EXPECT_EQ(epoch_in_stop_replica(true, versions), 5);
  versions.stops_replica_at_same_epoch = false;
  EXPECT_EQ(epoch_in_stop_replica(true, versions), -1);
  EXPECT_EQ(epoch_in_stop_replica(false, versions), 5);

  // Quokka needs the epoch to see whether its log predates an outage.
  Picture picture;
  LiveBroker quokka{{BrokerId(2), {}, std::nullopt}, BrokerEpoch(1)};
  quokka.has_eligibility = true;
  picture.put_broker(quokka);
  EXPECT_EQ(epoch_in_stop_replica(true, versions, picture), 5);
}

}  // namespace
}  // namespace quokka
