// UpdateFeatures (key 57), versions 0-2: no feature can be finalized in a ZooKeeper cluster, so
// each update is rejected with INVALID_REQUEST and Kafka's message. Brokers other than the
// controller return NOT_CONTROLLER. A feature that is named twice appears once in the response.
// Version 2 has no result for each feature, and fails as a whole with INVALID_UPDATE_VERSION.
#include "protocol/messages/update_features.h"

#include <string>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/places.h"
#include "coord/controller/runner.h"

namespace quokka {

namespace update_features {
namespace {

const char* why_not(const UpdateFeaturesRequest::FeatureUpdateKey& update) {
  constexpr int8_t kUpgrade = 1;
  if (update.feature.empty()) return "Feature name can not be empty.";
  const bool may_go_down = update.allow_downgrade || update.upgrade_type != kUpgrade;
  if (update.max_version_level >= 1)
    return "Could not apply finalized feature update because the provided feature is not "
           "supported.";
  return may_go_down ? "Can not delete non-existing finalized feature."
                     : "Can not provide versionLevel: less than 1 without setting the SAFE "
                       "downgradeType in the request.";
}

void handle(CallPtr call, Decoded<UpdateFeaturesRequest> decoded, ControllerRunner& controller) {
  UpdateFeaturesResponse response;
  std::vector<UpdateFeaturesResponse::UpdatableFeatureResult> results;
  Places<std::string_view> places;
  if (!controller.is_active()) {
    response.error_code = ErrorCode::NOT_CONTROLLER;
  } else {
    for (const auto& update : decoded.request.feature_updates)
      if (places.of(update.feature).is_new)
        results.push_back({update.feature, ErrorCode::INVALID_REQUEST, why_not(update)});
  }
  response.error_message = std::nullopt;
  std::string message;
  if (call->version() >= 2 && !results.empty()) {
    constexpr size_t kQuotedBytesMax = 200;
    message = "No feature was updated, because the update of '" +
              std::string(results[0].feature.substr(0, kQuotedBytesMax)) +
              "' failed: " + std::string(*results[0].error_message);
    response.error_code = ErrorCode::INVALID_UPDATE_VERSION;
    response.error_message = message;
  }
  response.results = results;
  reply(std::move(call), response);
}

}  // namespace
}  // namespace update_features

void handle_update_features(Services& services, CallPtr call) {
  run_handler(&update_features::handle, services, std::move(call), &deny<UpdateFeaturesResponse>);
}

}  // namespace quokka
