// Requests of this broker to whoever is the controller: AlterPartition, AllocateProducerIds, ControlledShutdown.
#pragma once

#include <optional>

#include "broker/peers/broker_client.h"
#include "broker/peers/refused_broker.h"
#include "coord/view/control_plane_fallback.h"

namespace quokka {

// The loop's own thread only.
class ControllerChannel {
 public:
  ControllerChannel(Loop& loop, Streams& streams, ViewHolder& view, LinkSettings settings)
      : loop_(loop), view_(view), client_(loop, streams, view, std::move(settings)) {}

  // Prefers this listener whenever the controller advertises it. Called before the first request.
  void use_control_plane(Streams& streams, LinkSettings settings) { control_plane_.emplace(loop_, streams, view_, std::move(settings)); }

  ClusterViewPtr view() const { return view_.get(); }

  // Errors: NOT_CONTROLLER while no controller is known, and those of send().
  template <class Response, class Request>
  void ask(const Request& request, int16_t version, Function<void(Result<Answer<Response>>)> done) {
    const BrokerId controller = view_.get()->controller();
    const bool falls_back = controller == fallback_controller_ && loop_.now() < fallback_until_;
    const bool on_control_plane = control_plane_ && !falls_back && control_plane_->has_route(Recipient::controller());
    BrokerClient& client = on_control_plane ? *control_plane_ : client_;
    client.send<Response>(Recipient::controller(), request, {version},
                          [this, controller, on_control_plane, done = std::move(done)](Result<Answer<Response>> answer) mutable {
                            const std::string& user = (control_plane_ ? *control_plane_ : client_).settings().user;
                            if (answer) report_refusal(answer->message.error_code, controller, Request::kApiKey, user);
                            if (!answer && on_control_plane) consider_fallback(controller);
                            done(std::move(answer));
                          });
  }

 private:
  static constexpr Duration kFallbackTime = Duration::seconds(60);

  // The callers retry, and then use the inter-broker listener for a while.
  void consider_fallback(BrokerId controller) {
    const ClusterViewPtr view = view_.get();
    if (!may_fall_back(view->endpoint(controller, control_plane_->settings().listener), view->endpoint(controller, client_.settings().listener))) return;
    fallback_controller_ = controller;
    fallback_until_ = loop_.now() + kFallbackTime;
  }

  Loop& loop_;
  ViewHolder& view_;
  BrokerClient client_;
  std::optional<BrokerClient> control_plane_;
  BrokerId fallback_controller_;
  MonoTime fallback_until_{};
};

}  // namespace quokka
