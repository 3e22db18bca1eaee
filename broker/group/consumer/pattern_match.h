// The port through which groups learn which topics a regular expression matches. PURE.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "protocol/base/result.h"

namespace quokka {

using TopicNamesPtr = std::shared_ptr<const std::set<std::string>>;

// The topics that match one regular expression and that one client may describe. PatternMatcher
// keeps it up to date for as long as somebody holds it. Any thread may call it.
class PatternMatch {
 public:
  virtual const std::string& expression() const = 0;
  // Null until the first result is there. The pointer changes whenever the topics do.
  virtual TopicNamesPtr topics() const = 0;
  // Fails once the expression has turned out to be invalid. It then never has topics.
  virtual Status validity() const = 0;

 protected:
  ~PatternMatch() = default;
};
using PatternMatchPtr = std::shared_ptr<const PatternMatch>;

// The topics of the members' regular expressions, by member id. A member is missing until its first
// heartbeat to this coordinator, because only a request shows the member's principal.
using MatchedTopics = std::map<std::string, TopicNamesPtr>;

}  // namespace quokka
