// The DeadLetterWriter of a broker.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "broker/queues/dead_letters/dead_letter_batch.h"
#include "broker/queues/dead_letters/dead_letter_producer.h"
#include "broker/queues/dead_letters/dead_letter_topics.h"
#include "broker/queues/dead_letters/given_up_records.h"

namespace quokka {

// Checks the dead-letter topic, and then repeatedly reads source records, builds a batch on the
// pool and produces it. Only a few writes are in progress at a time, which limits the memory.
// ShareSubsystem owns it. Any thread may call write(); everything else runs on one event loop.
class TopicDeadLetterWriter final : public DeadLetterWriter {
 public:
  struct Settings {
    BrokerId self;
    LinkSettings link;
    DeadLetterTopics::Settings topics;
    size_t running_max = 16;
    size_t waiting_max = 10'000;
    Duration step_timeout = Duration::seconds(15);  // for the check, and for each batch
  };
  // They must outlive the writer, and the loop and the pool must run nothing when it is destroyed.
  struct Ports {
    DeadLetterProducer::Ports broker;
    Pool& pool;
    FetchReader& reader;
    DeadLetterTopics::Zookeeper zookeeper;
  };

  TopicDeadLetterWriter(Settings settings, Ports ports);

  void write(DeadLetters letters, Function<void(Status)> done) override;

 private:
  struct Job {
    const DeadLetters letters;    // the pool reads it too
    Function<void(Status)> done;  // empty once the job has ended
    DeadLetterTopics::Permit permit{};
    Offset next{0};  // all lower offsets have their dead letters
  };
  using JobPtr = std::shared_ptr<Job>;

  void start_waiting_jobs();
  void read(const JobPtr& job);
  void build(const JobPtr& job, Offset from, SourceRecords records);
  void produce(const JobPtr& job, DeadLetterBatch batch);
  void restart_timer(const JobPtr& job);
  void finish(const JobPtr& job, Status status);

  const Settings settings_;
  Loop& loop_;
  Pool& pool_;
  FetchReader& reader_;
  DeadLetterTopics topics_;
  DeadLetterProducer producer_;
  std::deque<JobPtr> waiting_;
  Scope scope_{loop_};
  std::map<JobPtr, Scope::Timer> running_;  // with the timeout of the current step
};

}  // namespace quokka
