// Lets registered brokers send inter-broker requests to listeners that otherwise reject them.
#pragma once

#include "broker/peers/broker_recognition.h"
#include "broker/request/call.h"

namespace quokka {

// Stands between the connections and the dispatcher. It holds an inter-broker request on a listener
// for clients until BrokerRecognition has checked the connection, and sets Peer::may_be_broker if
// it comes from a broker. It rejects nothing itself: the handlers do that. ListenerSubsystem owns
// it, and the event loops of all connections call it.
class InterBrokerGate final : public CallHandler {
 public:
  // `recognition` runs on `coordination`. All three must outlive this object.
  InterBrokerGate(CallHandler& next, BrokerRecognition& recognition, Loop& coordination)
      : next_(next), recognition_(recognition), coordination_(coordination) {}

  void on_call(CallPtr call) override;
  bool is_stranded(int16_t api_key, MonoTime arrived, MonoTime now) const override {
    return next_.is_stranded(api_key, arrived, now);
  }

 private:
  CallHandler& next_;
  BrokerRecognition& recognition_;
  Loop& coordination_;
};

}  // namespace quokka
