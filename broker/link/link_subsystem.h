// The subsystem that mirrors the topics of other clusters.
#pragma once

#include <memory>
#include <string>

#include "broker/subsystem/node_context.h"
#include "coord/link/cluster_links.h"

namespace quokka {

// On every broker it mirrors the partitions that the broker leads (LocalMirrors). On the controller
// it also runs the syncs and the operator's commands (LinkCoordinator). The node owns it and calls
// its hooks on the coordination loop.
class LinkSubsystem final : public Subsystem, public ClusterLinks {
 public:
  explicit LinkSubsystem(NodeContext& context);
  ~LinkSubsystem() override;
  LinkSubsystem(const LinkSubsystem&) = delete;
  LinkSubsystem& operator=(const LinkSubsystem&) = delete;

  void prepare(StepDone done) override;
  void tick() override;
  void find_problems(const Question& question, Function<void(Problems)> done) override;
  void drain(Task done) override;
  void stop(Task done) override;

  void run(std::string command, Requester requester, Responded done) override;
  void report(std::string query, Responded done) override;
  void obey(std::string orders, Responded done) override;

 private:
  struct Parts;

  // Creates or ends the coordinator. Returns whether there is one.
  bool follow_controller();
  void ask_controller(const std::string& query, Responded done);

  NodeContext& context_;
  std::unique_ptr<Parts> parts_;
};

}  // namespace quokka
