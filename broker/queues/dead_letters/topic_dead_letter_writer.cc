#include "broker/queues/dead_letters/topic_dead_letter_writer.h"

#include <utility>

#include "protocol/base/log.h"

namespace quokka {

TopicDeadLetterWriter::TopicDeadLetterWriter(Settings settings, Ports ports)
    : settings_(std::move(settings)),
      loop_(ports.broker.loop),
      pool_(ports.pool),
      reader_(ports.reader),
      topics_(settings_.topics, std::move(ports.zookeeper), loop_, ports.broker.view),
      producer_(settings_.self, settings_.link, ports.broker) {}

void TopicDeadLetterWriter::write(DeadLetters letters, Function<void(Status)> done) {
  loop_.post([this, letters = std::move(letters), done = std::move(done)]() mutable {
    if (waiting_.size() >= settings_.waiting_max)
      return done(Error{ErrorCode::REQUEST_TIMED_OUT,
                        "Too many share partitions wait for their dead-letter topics."});
    waiting_.push_back(std::make_shared<Job>(Job{std::move(letters), std::move(done)}));
    start_waiting_jobs();
  });
}

void TopicDeadLetterWriter::start_waiting_jobs() {
  while (running_.size() < settings_.running_max && !waiting_.empty()) {
    const JobPtr job = std::move(waiting_.front());
    waiting_.pop_front();
    running_.try_emplace(job, scope_);
    restart_timer(job);
    topics_.check(job->letters.dead_letter_topic,
                  [this, job](const Result<DeadLetterTopics::Permit>& permit) {
                    if (!permit) return finish(job, permit.error());
                    job->permit = *permit;
                    read(job);
                  });
  }
}

void TopicDeadLetterWriter::read(const JobPtr& job) {
  if (!job->done) return;
  const std::optional<Offset> from = first_dead_letter(job->letters, job->next);
  if (!from) return finish(job, {});
  restart_timer(job);
  read_given_up_records(reader_, loop_, job->letters, *from,
                        [this, job, from](Result<GivenUpRecords> found) {
                          if (!found) return finish(job, found.error());
                          if (found->records.bytes() > 0)
                            return build(job, *from, std::move(found->records));
                          job->next = found->next;
                          read(job);
                        });
}

void TopicDeadLetterWriter::build(const JobPtr& job, Offset from, SourceRecords records) {
  pool_.run(
      [this, job, from, bytes_max = job->permit.batch_bytes_max, records = std::move(records)] {
        const Bytes source(records.buffer.get(), static_cast<size_t>(records.buffer_bytes));
        Result<DeadLetterBatch> batch =
            build_dead_letter_batch(job->letters, source, from, bytes_max, loop_.wall_now());
        loop_.post([this, job, batch = std::move(batch)]() mutable {
          if (!batch) return finish(job, batch.error());
          produce(job, *std::move(batch));
        });
      });
}

void TopicDeadLetterWriter::produce(const JobPtr& job, DeadLetterBatch batch) {
  if (!job->done) return;
  if (batch.bytes.empty()) {
    job->next = batch.next;
    return read(job);
  }
  auto produced = [this, job, next = batch.next, missing = batch.missing_copies,
                   bytes = batch.bytes.size()](Status status) {
    // The leader's limit can be lower than this broker computed, and compression can add bytes.
    if (status.code() == ErrorCode::MESSAGE_TOO_LARGE ||
        status.code() == ErrorCode::RECORD_LIST_TOO_LARGE) {
      job->permit.batch_bytes_max = bytes - bytes / 4;
      return read(job);
    }
    if (!status) return finish(job, std::move(status));
    if (missing > 0)
      log_warn_every(Duration::seconds(10),
                     "{} dead letters in {} have only headers: their records in {} are damaged, "
                     "or too large for max.message.bytes of the dead-letter topic",
                     missing, job->letters.dead_letter_topic, job->letters.source_topic);
    job->next = next;
    read(job);
  };
  producer_.produce(job->permit.topic_id, job->letters.source.partition, std::move(batch.bytes),
                    std::move(produced));
}

void TopicDeadLetterWriter::restart_timer(const JobPtr& job) {
  running_.at(job).call_after(settings_.step_timeout, [this, job] {
    finish(job, Error{ErrorCode::REQUEST_TIMED_OUT,
                      "The write to the dead-letter topic " + job->letters.dead_letter_topic +
                          " timed out. Check its in-sync replicas, the disks and ZooKeeper."});
  });
}

void TopicDeadLetterWriter::finish(const JobPtr& job, Status status) {
  if (!job->done) return;
  running_.erase(job);
  std::exchange(job->done, nullptr)(std::move(status));
  if (!waiting_.empty()) loop_.post([this] { start_waiting_jobs(); });
}

}  // namespace quokka
