// Checks and stores one `quokka link create`, `alter` or `reverse`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/link/link_store.h"
#include "broker/link/source_queries.h"

namespace quokka::links {

// It tries everything that the link will need, from every broker, and stores the link only if all
// of it works. LinkCoordinator owns it until `done`, and it runs on the coordination loop.
class LinkSetup {
 public:
  // The references must outlive this object.
  LinkSetup(NodeContext& context, LinkStore& store, LinkCommand command);

  // The report has no links.
  void run(Function<void(Result<LinksReport>)> done);

 private:
  using Step = void (LinkSetup::*)();

  // Runs the next step, or ends the command with the error.
  void next(const Status& status = {});
  Status draft();
  void seal_security();
  void describe_source();
  // The next step follows if all brokers succeed and `judge`, which may be empty, accepts that.
  void ask_brokers(const LinkOrders& orders,
                   Function<Status(const std::vector<OrderResults>&)> judge);
  void check_brokers();
  void read_their_links();
  Status check_reversed(const std::string& topic, const Mirror& mirror) const;
  void plan_reversal();
  void check_tails();
  void plan_topics();
  void check_groups();
  void check_acls();
  void move_producer_ids();
  void store();
  Status edit(std::optional<Link>& stored) const;
  // True if the change cannot be checked without the source.
  bool needs_source() const;
  const std::string& own_cluster_id() const;

  NodeContext& context_;
  LinkStore& store_;
  const LinkCommand command_;
  Function<void(Result<LinksReport>)> done_;
  std::vector<Step> steps_;  // the last one runs first
  LinkPtr before_;           // nullptr if the link is new
  Link link_;
  std::optional<SourceClient> source_;
  BrokerClient brokers_;
  SourceCluster cluster_;
  Result<std::vector<LinkReport>> their_links_{std::vector<LinkReport>()};
  ForkOffsets forks_;  // of the topics that this command reverses
  LinksReport report_;
  Scope scope_;
};

}  // namespace quokka::links
