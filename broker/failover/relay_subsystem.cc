#include "broker/failover/relay_subsystem.h"

#include <algorithm>
#include <utility>

#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {

RelaySubsystem::RelaySubsystem(NodeContext& context)
    : context_(context),
      relay_(context.self(),
             {context.loop(), context.services().get<ZookeeperSession>(), context.ports().random,
              [this](const std::string& listener, ZookeeperRelay::Connected done) {
                connect_to_self(listener, std::move(done));
              }}),
      router_({context.loop(), context.view(), relay_, context.streams(),
               context.control_plane_streams()}) {
  context.services().provide(router_);
}

// The address comes from the registration, because a broker that has started behind a cut has no
// metadata yet. The sender's inter-broker listener may have another name than this broker's.
void RelaySubsystem::connect_to_self(const std::string& listener, ZookeeperRelay::Connected done) {
  auto finish = [done = std::move(done)](Result<std::unique_ptr<Stream>> stream) mutable {
    if (!stream)
      log_warn_every(Duration::seconds(60),
                     "Cannot serve a request that was relayed through ZooKeeper, because this "
                     "broker cannot connect to its own advertised listener: {}",
                     stream.error().message);
    done(std::move(stream));
  };
  auto on_registration = [this, listener, finish = std::move(finish)](
                             ZkOutcome, const ZnodeData& data, const ZnodeStat&) mutable {
    const LinkSettings link = context_.link_settings("relay", Duration::seconds(10));
    const std::optional<LinkSettings> control = context_.on_control_plane(link);
    const bool is_control = control && control->listener == listener;
    Streams& streams = is_control ? context_.control_plane_streams() : context_.streams();
    if (const Result<znodes::Broker> own = znodes::parse_broker(context_.self(), data.value_or("")))
      for (const Endpoint& each : own->endpoints)
        if (each.listener == (is_control ? listener : link.listener))
          return streams.connect(each.host, static_cast<uint16_t>(each.port), link.connect_timeout,
                                 std::move(finish));
    finish(Error{ErrorCode::BROKER_NOT_AVAILABLE, "the broker is not registered"});
  };
  context_.services().get<ZookeeperSession>().get(znodes::broker_path(context_.self()), Watch::no,
                                                  scope_.bind(std::move(on_registration)));
}

}  // namespace quokka
