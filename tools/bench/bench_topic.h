// A topic that exists for the duration of a benchmark.
#pragma once

#include <memory>
#include <string>

#include "protocol/client/blocking_client.h"

namespace quokka {

class BenchTopic {
 public:
  // `client` must outlive the topic. Fails with the controller's error.
  static Result<std::unique_ptr<BenchTopic>> create(BlockingClient& client, int32_t partitions,
                                                    int16_t replicas);
  // Deletes the topic, or warns on standard error that it remains.
  ~BenchTopic();
  BenchTopic(const BenchTopic&) = delete;
  BenchTopic& operator=(const BenchTopic&) = delete;

  const std::string& name() const { return name_; }

 private:
  explicit BenchTopic(BlockingClient& client);

  BlockingClient& client_;
  const std::string name_;
  bool exists_ = false;
};

}  // namespace quokka
