#include "broker/link/tail_remover.h"

#include <utility>

#include "broker/log/directory_upkeep.h"
#include "broker/peers/leader_epoch_requester.h"
#include "broker/replica/replica_table.h"

namespace quokka::links {

void TailRemover::remove(const MirroredPartition& partition, Function<void(Status)> done) {
  auto finish = scope_.bind([this, log = partition.log,
                             differs_from = partition.cursor.differs_from(),
                             done = std::move(done)](Status status) mutable {
    unled_.push_back(log);
    timer_.call_after(Duration(), [this] { request_epochs(); });
    const TopicPartition& name = log.replica()->name();
    if (status && differs_from.value >= 0)
      on_cut_({name.topic, name.partition.value, differs_from.value, scope_.loop().wall_now().ms});
    done(std::move(status));
  });
  copies_.run([&loop = scope_.loop(), &directories = context_.services().get<LogDirectories>(),
               is_stopping = is_stopping_, log = partition.log, from = partition.cursor.offset(),
               end = partition.log_end, finish = std::move(finish)]() mutable {
    if (*is_stopping) return;
    loop.post([status = log.set_aside(from, end, directories, loop.wall_now()),
               finish = std::move(finish)]() mutable { finish(std::move(status)); });
  });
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
  copies_.run(std::move(done));
}

}  // namespace quokka::links
