// Enforces the quotas of users and client ids on bytes produced, bytes fetched, request time, and
// partitions created or deleted (producer_byte_rate, consumer_byte_rate, request_percentage,
// controller_mutation_rate). A client that exceeds a quota is throttled: it gets its response, and
// its connection is muted until its usage within the window is back within the quota.
//
// As in Kafka, the first of these entities that sets the key applies:
//   1. user and client id
//   2. user and default client id
//   3. user
//   4. default user and client id
//   5. default user and default client id
//   6. default user
//   7. client id
//   8. default client id
// All clients of a user share a quota of level 3 or 6. The other levels count each client id
// separately.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/metrics/registry.h"
#include "broker/quota/quota_account.h"
#include "broker/quota/quota_entity.h"
#include "broker/request/call.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

enum class QuotaKind : uint8_t { produce, fetch, request, mutation };

// Any thread may call it.
class ClientQuotas {
 public:
  struct Windows {
    Duration sample = Duration::seconds(1);  // quota.window.size.seconds
    // The length of quota.window.num - 1 samples, because the newest sample is incomplete.
    Duration average = Duration::seconds(10);
    // The length of all controller.quota.window.num samples, as in Kafka's token bucket.
    Duration mutations = Duration::seconds(11);
  };
  static Windows windows_of(const BrokerConfig& config);

  ClientQuotas() : ClientQuotas(Windows()) {}
  explicit ClientQuotas(const Windows& windows) : windows_(windows) {}

  // Replaces the quotas of an entity. It is called with all of the entity's configs whenever they
  // change in ZooKeeper.
  void set(const znodes::ConfigEntity& znode, const znodes::ConfigMap& settings) EXCLUDES(mutex_);

  // Returns false if no quota is set at all.
  bool any() const { return any_.load(std::memory_order_relaxed); }

  // Returns the user name for quota lookups: "alice" for "User:alice". It is taken from
  // Peer::former_principal if only that spelling has quotas.
  std::string_view user_of(const Peer& peer) const EXCLUDES(mutex_);

  using AccountPtr = std::shared_ptr<QuotaAccount>;
  // Returns the account that the client's requests are charged to, or nullptr if the client has no
  // such quota. Its unit is bytes, microseconds (QuotaKind::request) or partitions. Use it for one
  // request only, because a quota change may give the client another account. `user` has no "User:"
  // prefix.
  AccountPtr account(QuotaKind kind, std::string_view user, std::string_view client_id,
                     MonoTime now) {
    return any() ? find_account(kind, {user, client_id}, now) : nullptr;
  }
  // Returns the throttle time.
  Duration charge(QuotaKind kind, std::string_view user, std::string_view client_id, int64_t amount,
                  MonoTime now) {
    const AccountPtr charged = account(kind, user, client_id, now);
    return charged ? charged->charge(amount, now) : Duration();
  }

  // Returns how much the client may still use without being throttled. The result is negative if it
  // has exceeded its quota.
  int64_t left(QuotaKind kind, std::string_view user, std::string_view client_id, MonoTime now) {
    const AccountPtr asked = account(kind, user, client_id, now);
    return asked ? asked->left(now) : INT64_MAX;
  }

  // Adds the usage and the remaining throttle time of each client that has a quota. User names and
  // client ids are escaped as in ZooKeeper.
  void collect(MetricSink& sink, MonoTime now) EXCLUDES(mutex_);
  // The clients that are throttled now, with the names that collect() shows.
  struct Throttled {
    QuotaKind kind;
    std::string user, client;
    QuotaAccount::Use use;
  };
  std::vector<Throttled> throttled(MonoTime now) EXCLUDES(mutex_);

 private:
  static constexpr size_t kKinds = 4;
  // An absent part is empty. Names are escaped as in ZooKeeper, except in the keys of
  // Shard::clients.
  struct Name {
    std::string_view user, client;
  };
  struct OwnedName {
    std::string user, client;
    operator Name() const { return {user, client}; }  // NOLINT: implicit by design
  };
  struct Hash {
    using is_transparent = void;
    size_t operator()(const Name& name) const {
      return std::hash<std::string_view>()(name.user) * 31 +
             std::hash<std::string_view>()(name.client);
    }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const Name& a, const Name& b) const {
      return a.user == b.user && a.client == b.client;
    }
  };
  template <class Value>
  using ByName = std::unordered_map<OwnedName, Value, Hash, Equal>;
  using Limits = std::array<std::optional<double>, kKinds>;  // per second
  struct Found {
    double limit;
    Name account;
  };

  // The cached accounts of one user and client id. The full lookup is too slow to run for every
  // request.
  struct Client {
    uint64_t version = 0;  // the entry is stale if this differs from version_
    std::array<AccountPtr, kKinds> accounts;
  };
  struct Shard {
    Mutex mutex;
    ByName<Client> clients GUARDED_BY(mutex);
  };

  AccountPtr find_account(QuotaKind kind, const Name& who, MonoTime now) EXCLUDES(mutex_);
  Client search_accounts(const Name& who, MonoTime now) EXCLUDES(mutex_);
  std::optional<Found> find_limit(size_t kind, const Name& who) const REQUIRES(mutex_);
  std::vector<std::pair<OwnedName, AccountPtr>> accounts_of(size_t kind) const EXCLUDES(mutex_);
  void make_room(ByName<AccountPtr>& accounts, MonoTime now) REQUIRES(mutex_);
  QuotaAccount::Rules rules_of(QuotaKind kind) const;

  const Windows windows_;
  std::atomic<bool> any_{false};
  std::atomic<uint64_t> version_{1};  // incremented to invalidate the cached accounts
  std::array<Shard, 16> shards_;
  mutable Mutex mutex_;
  // The number of entries in limits_ for each user.
  std::map<std::string, int32_t> entities_by_user_ GUARDED_BY(mutex_);
  ByName<Limits> limits_ GUARDED_BY(mutex_);
  std::array<ByName<AccountPtr>, kKinds> accounts_ GUARDED_BY(mutex_);
  MonoTime cleaned_at_ GUARDED_BY(mutex_){};
};

}  // namespace quokka
