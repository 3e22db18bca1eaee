// The applications and the administrator of a site.
#pragma once

#include "integration-tests/simulation/link/site.h"

namespace quokka::simulation {

// While it is active, it writes to all topics of its site and commits offsets on them, whether or
// not they are mirrors. It repeats no request, and any request may fail.
class SiteClient final : public Client {
 public:
  SiteClient(const SitePorts& ports, const Site& site);
  ~SiteClient() override { loop_.stop(); }

  void set_active(bool is_active) { is_active_ = is_active; }
  void write(const TopicPartition& partition, std::function<void(ErrorCode)> done);
  void create_topic(const std::string& topic);
  void delete_topic(const std::string& topic);
  void add_partition(const std::string& topic);
  void purge(const TopicPartition& partition, Offset end);
  // Sets consumer_byte_rate for all clients. Zero removes it.
  void set_quota(int64_t bytes_per_second);

 private:
  void go_on();
  void commit(const TopicPartition& partition, Offset offset);
  // The brokers that are not responsible reject the request.
  template <class Reply, class Request>
  void send_to_all(const Request& request, int16_t version);

  const Site& site_;
  bool is_active_ = false;
  int64_t last_tick_ = 0, commits_ = 0;
};

}  // namespace quokka::simulation
