// Passes each request to the handler that handled_apis.h names, and charges the client's quotas. Closes the connection if the API or its
// version is not served, or not on this listener.
#pragma once

#include "broker/handlers/handled_apis.h"
#include "broker/request/call.h"
#include "broker/request/late_requests.h"
#include "broker/subsystem/services.h"

namespace quokka {

class Dispatch final : public CallHandler {
 public:
  explicit Dispatch(Services& services);
  void on_call(CallPtr call) override;
  bool is_stranded(int16_t api_key, MonoTime arrived, MonoTime now) const override;

 private:
  void handle_unless_closed(const HandledApi& api, CallPtr call);
  void handle(const HandledApi& api, CallPtr call);
  void run(const HandledApi& api, CallPtr call);
  void handle_with_quotas(const HandledApi& api, CallPtr call);

  Services& services_;
  ClientQuotas& quotas_;
  LateRequests late_requests_;
};

}  // namespace quokka
