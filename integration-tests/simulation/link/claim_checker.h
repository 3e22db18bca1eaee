// Compares the sites with the claims of their links.
#pragma once

#include "coord/link/command.h"
#include "integration-tests/simulation/link/site.h"

namespace quokka::simulation {

// It reports violations to the History, and counts its checks in the Tally. The caller lets all
// sites look() first.
class ClaimChecker {
 public:
  // A command that has ended without an error.
  struct Completion {
    links::LinkCommand command;
    links::LinksReport report;
    MonoTime began_at, last_asked_at;
    std::map<std::string, SiteState::Feed> feeds_before;
  };

  ClaimChecker(const SitePorts& ports, const std::deque<Site>& sites)
      : ports_(ports), sites_(sites) {}

  void check_report(const Site& site, const links::LinkReport& link, MonoTime asked_at);
  // The caller checks which topics take writes.
  void check_command(const Site& site, const Completion& completion);
  // Returns a group offset that the source has had since `moment` and the mirror lacks, or "".
  std::string missing_commit(const Site& site, const std::string& link, const std::string& topic,
                             MonoTime moment);

 private:
  struct Place {
    const Site* site;
    std::string topic;
    bool operator==(const Place&) const = default;
  };
  struct Claim {
    std::string text;
    Place mirror, source;
    MonoTime moment;
    std::vector<int64_t> forks{};  // The records from these offsets on are the topic's own.
  };

  Place place(const std::string& cluster_id, const std::string& topic) const;
  // Returns `first`, and the topics from which it has been fed since `moment`.
  std::vector<Place> chain(const Place& first, MonoTime moment) const;
  // The mirror has the records that each topic of the chain has had since the claim's moment.
  void check_complete(const Claim& claim);
  void check_has_records_of(const Claim& claim, const Place& origin);
  // The mirror has no records that its source has lacked since the claim's moment.
  void check_no_extras(const Claim& claim);
  void check_selection(const Site& site, const links::LinkReport& link, MonoTime moment);
  void check_promotion(const Site& site, const Completion& completion, const std::string& topic);
  void violated(const Claim& claim, const char* invariant, const std::string& finding);

  const SitePorts& ports_;
  const std::deque<Site>& sites_;
};

}  // namespace quokka::simulation
