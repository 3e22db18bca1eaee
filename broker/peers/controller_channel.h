// Requests of this broker to whoever is the controller: AlterPartition, AllocateProducerIds, ControlledShutdown.
#pragma once

#include <optional>

#include "broker/peers/broker_link.h"
#include "broker/peers/refused_broker.h"
#include "coord/view/control_plane_fallback.h"
#include "protocol/client/typed_call.h"

namespace quokka {

// The loop's own thread only.
class ControllerChannel {
 public:
  ControllerChannel(Loop& loop, Streams& streams, ViewHolder& view, LinkSettings settings)
      : loop_(loop), view_(view), listener_(settings.listener), user_(settings.user), link_(loop, streams, view, std::move(settings)) {}

  // Prefers this listener whenever the controller advertises it. Called before the first request.
  void use_control_plane(Streams& streams, LinkSettings settings) {
    user_ = settings.user;
    control_plane_listener_ = settings.listener;
    control_plane_.emplace(loop_, streams, view_, std::move(settings));
  }

  // Errors: NOT_CONTROLLER while no controller is known, and those of send().
  template <class Response, class Request>
  void ask(const Request& request, int16_t version, Function<void(Result<Answer<Response>>)> done) {
    const BrokerId controller = view_.get()->controller();
    const bool falls_back = controller == fallback_controller_ && loop_.now() < fallback_until_;
    ClientConnection* connection = control_plane_ && !falls_back ? control_plane_->to(controller) : nullptr;
    const bool on_control_plane = connection != nullptr;
    if (!on_control_plane) connection = link_.to(controller);
    if (connection == nullptr) return done(Error{ErrorCode::NOT_CONTROLLER, "the controller is unknown or cannot be reached"});
    send<Response>(*connection, request, version,
                   [this, controller, on_control_plane, done = std::move(done)](Result<Answer<Response>> answer) mutable {
                     if (answer) report_refusal(answer->message.error_code, controller, Request::kApiKey, user_);
                     if (!answer && on_control_plane) consider_fallback(controller);
                     done(std::move(answer));
                   });
  }

 private:
  static constexpr Duration kFallbackTime = Duration::seconds(60);

  // The callers retry, and then use the inter-broker listener for a while.
  void consider_fallback(BrokerId controller) {
    const ClusterViewPtr view = view_.get();
    if (!may_fall_back(view->endpoint(controller, control_plane_listener_), view->endpoint(controller, listener_))) return;
    fallback_controller_ = controller;
    fallback_until_ = loop_.now() + kFallbackTime;
  }

  Loop& loop_;
  ViewHolder& view_;
  const std::string listener_;
  std::string user_;
  BrokerLink link_;
  std::string control_plane_listener_;
  std::optional<BrokerLink> control_plane_;
  BrokerId fallback_controller_;
  MonoTime fallback_until_{};
};

}  // namespace quokka
