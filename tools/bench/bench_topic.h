// A topic that exists as long as a benchmark needs it.
#pragma once

#include <memory>
#include <string>

#include "protocol/client/blocking_client.h"

namespace quokka {

class BenchTopic {
 public:
  // `client` outlives it. Errors: what the controller answers.
  static Result<std::unique_ptr<BenchTopic>> create(BlockingClient& client, int32_t partitions,
                                                    int16_t replicas);
  // Deletes the topic, or says on standard error that it is left.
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
