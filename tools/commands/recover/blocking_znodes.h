// Reads and writes znodes one request at a time.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "coord/session/ensure_path.h"

namespace quokka {

// A tool owns it and uses it on one thread.
class BlockingZnodes {
 public:
  // Runs the session's loop until its argument returns true.
  using Wait = std::function<Status(const std::function<bool()>&)>;
  struct Znode {
    std::string path;
    std::optional<std::string> content;  // nullopt if the znode does not exist
    ZnodeStat stat;
  };

  BlockingZnodes(ZookeeperSession& session, Wait wait)
      : session_(session), wait_(std::move(wait)) {}

  Result<Znode> read(const std::string& path);
  // Fails if the znode has changed since it was read. It creates missing parents.
  Status write(const Znode& znode, const std::string& content);
  // Runs an asynchronous operation to its end.
  Status run(const std::function<void(ZookeeperSession&, Function<void(Status)>)>& operation);

 private:
  ZookeeperSession& session_;
  const Wait wait_;
};

}  // namespace quokka
