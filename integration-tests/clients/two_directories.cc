#include "integration-tests/clients/two_directories.h"

#include <stdlib.h>

#include <exception>
#include <stdexcept>
#include <vector>

namespace quokka {

namespace {

constexpr int kRecordsAtATime = 200;  // per partition

}  // namespace

TwoDirectories::TwoDirectories() {
  std::string name = (std::filesystem::temp_directory_path() / "quokka-second-XXXXXX").string();
  if (::mkdtemp(name.data()) == nullptr) throw std::runtime_error("cannot create " + name);
  second_ = name;
  ClusterOptions options;
  options.brokers = brokers;
  options.keys = {{"file.delete.delay.ms", "1000"}};
  for (int id = 1; id <= brokers; ++id)
    options.further_directories[id] = second_ / std::to_string(id);
  cluster_ = std::make_unique<LocalCluster>(std::move(options));
}

TwoDirectories::~TwoDirectories() {
  cluster_.reset();
  std::error_code ignored;
  std::filesystem::remove_all(second_, ignored);
}

bool TwoDirectories::all_are_in(const std::string& topic, int which) const {
  for (int id = 1; id <= brokers; ++id) {
    for (int32_t partition = 0; partition < partitions; ++partition)
      if (!std::filesystem::exists(directory(id, which) + "/" + topic + "-" +
                                   std::to_string(partition)))
        return false;
    for (const int each : {0, 1})
      for (const auto& entry : std::filesystem::directory_iterator(directory(id, each))) {
        const std::string name = entry.path().filename();
        if (name.starts_with(topic + "-") && (each != which || name.ends_with("-future")) &&
            !name.ends_with("-delete"))
          return false;
      }
  }
  return true;
}

SteadyProducer::SteadyProducer(const std::string& bootstrap, const std::string& topic)
    : bootstrap_(bootstrap), topic_(topic) {
  thread_ = std::thread([this] {
    try {
      KafkaProducer producer(bootstrap_,
                             {{"acks", "all"}, {"enable.idempotence", "true"}, {"linger.ms", "2"}});
      while (!stopping_) {
        for (int i = 0; i < kRecordsAtATime; ++i)
          for (int32_t partition = 0; partition < TwoDirectories::partitions; ++partition)
            producer.send(topic_, partition, std::to_string(sent_ + i) + std::string(500, ' '));
        sent_ += kRecordsAtATime;
        producer.flush_all_delivered(2 * client_timeout_ms);
      }
    } catch (const std::exception& error) {
      failure_ = error.what();
    }
  });
}

SteadyProducer::~SteadyProducer() {
  stopping_ = true;
  if (thread_.joinable()) thread_.join();
}

int SteadyProducer::stop() {
  stopping_ = true;
  thread_.join();
  if (!failure_.empty()) throw std::runtime_error("a record was not taken: " + failure_);
  return sent_;
}

std::string SteadyProducer::missing() const {
  std::vector<int> next(TwoDirectories::partitions);
  std::string wrong;
  read_topic(
      bootstrap_, topic_, TwoDirectories::partitions, RdKafka::Topic::OFFSET_BEGINNING,
      [&](RdKafka::Message& message) {
        const int number =
            std::stoi(std::string(static_cast<const char*>(message.payload()), message.len()));
        int& expected = next[static_cast<size_t>(message.partition())];
        if (number != expected && wrong.empty())
          wrong = "partition " + std::to_string(message.partition()) + " has record " +
                  std::to_string(number) + " where " + std::to_string(expected) + " is due";
        expected = number + 1;
      },
      {}, 2 * client_timeout_ms);
  for (const int end : next)
    if (end != sent_ && wrong.empty())
      wrong = "a partition ends at record " + std::to_string(end) + " of " + std::to_string(sent_);
  return wrong;
}

}  // namespace quokka
