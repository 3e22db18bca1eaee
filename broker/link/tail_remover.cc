#include "broker/link/tail_remover.h"

#include <utility>

#include "broker/log/directory_upkeep.h"
#include "broker/peers/leader_epoch_requester.h"
#include "broker/replica/replica_table.h"
#include "protocol/base/log.h"

namespace quokka::links {

void TailRemover::remove(const MirroredPartition& partition, Function<void(Status)> done) {
  const Tail tail{partition.log, partition.cursor.offset(), partition.log_end,
                  partition.cursor.differs_from()};
  spawn(scope_, remove_tail(tail),
        [this, log = tail.log, done = std::move(done)](Status status) mutable {
          unled_.push_back(log);
          timer_.call_after(Duration(), [this] { request_epochs(); });
          done(std::move(status));
        });
}

template <class T>
Async<T> TailRemover::run_in(Serial& serial, std::function<T()> work) {
  Awaited<T> finished(scope_.loop());
  serial.run([is_stopping = is_stopping_, work, done = finished.callback()]() mutable {
    if (!*is_stopping) done(work());
  });
  co_return co_await finished;
}

Async<Status> TailRemover::remove_tail(Tail tail) {
  auto& directories = context_.services().get<LogDirectories>();
  Status status = tail.log.check_can_set_aside();
  // The first rewind finds lasting obstacles before they cost a copy and a leader epoch.
  if (status) status = co_await rewind_groups(tail);
  if (!status) co_return status;
  const std::function<Result<TailCopy>()> set_aside = [tail, &directories] {
    return tail.log.set_aside(tail.from, tail.end, directories);
  };
  const Result<TailCopy> copy = co_await run_in(copies_, set_aside);
  if (!copy) co_return copy.error();
  // Groups may have read the extra records during the copy. The replica no longer serves them.
  status = co_await rewind_groups(tail);
  if (!status)
    log_warn_every(Duration::seconds(10), "The mirror {} is not truncated yet. {}",
                   tail.log.replica()->name(), status.error().message);
  const std::function<Status()> finish = [log = tail.log, copy, status, &directories,
                                          &loop = scope_.loop()] {
    if (status) return log.truncate(*copy, directories, loop.wall_now());
    log.discard(*copy, directories);
    return status;
  };
  co_return co_await run_in(truncations_, finish);
}

Async<Status> TailRemover::rewind_groups(const Tail& tail) {
  if (tail.differs_from.value < 0) co_return {};
  const TopicPartition& name = tail.log.replica()->name();
  Awaited<Status> rewound(scope_.loop());
  rewinder_.rewind({name.topic, name.partition.value, tail.differs_from.value}, rewound.callback());
  co_return co_await rewound;
}

void TailRemover::request_epochs() {
  const Services& services = context_.services();
  std::erase_if(unled_, [&](const MirrorLog& log) {
    const TopicPartition& name = log.replica()->name();
    return services.get<ReplicaTable>().find(name.topic, name.partition) != log.replica() ||
           !facts_of(*log.replica()).role.is(RoleState::Role::none, log.epoch());
  });
  for (const MirrorLog& log : unled_)
    services.get<LeaderEpochRequester>().request(log.replica()->name(), log.epoch(), log.epoch());
  if (!unled_.empty()) timer_.call_after(Duration::seconds(1), [this] { request_epochs(); });
}

void TailRemover::checkpoint_log_starts(const DirectoryHealthPtr& directory) {
  copies_.run([&upkeep = context_.services().get<LogDirectories>().upkeep().of(directory)] {
    upkeep.write_checkpoint(Checkpoint::log_start);
  });
}

void TailRemover::stop(Task done) {
  *is_stopping_ = true;
  scope_.close();
  copies_.run([this, done = std::move(done)]() mutable { truncations_.run(std::move(done)); });
}

}  // namespace quokka::links
