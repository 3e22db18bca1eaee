// Limits what single users and clients take: bytes produced, bytes fetched, time of the broker, and
// partitions created or deleted (producer_byte_rate, consumer_byte_rate, request_percentage,
// controller_mutation_rate). A client that takes more is throttled: it gets its answer, and its
// connection is muted until what it took within the window fits the quota.
//
// The quota that counts is the first of these that sets the key, as in Kafka: user and client id,
// user with the default of its clients, user, default user with the client id, default user with
// the default of its clients, default user, client id, default client id. Clients of one user share
// a quota of the user; all other quotas are for each client id of its own.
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

// Any thread.
class ClientQuotas {
 public:
  struct Windows {
    Duration sample = Duration::seconds(1);  // quota.window.size.seconds
    Duration average =
        Duration::seconds(10);  // quota.window.num of them, of which the newest is not full yet
    Duration mutations =
        Duration::seconds(11);  // all of controller.quota.window.num, as in Kafka's token bucket
  };
  static Windows windows_of(const BrokerConfig& config);

  ClientQuotas() : ClientQuotas(Windows()) {}
  explicit ClientQuotas(const Windows& windows) : windows_(windows) {}

  // All settings of an entity in ZooKeeper, whenever they change.
  void set(const znodes::ConfigEntity& znode, const znodes::ConfigMap& settings) EXCLUDES(mutex_);

  // False if there is no quota at all.
  bool any() const { return any_.load(std::memory_order_relaxed); }

  // The name under which quotas apply to the peer: "User:alice" is alice. It is
  // Peer::former_principal if only that spelling has quotas.
  std::string_view user_of(const Peer& peer) const EXCLUDES(mutex_);

  using AccountPtr = std::shared_ptr<QuotaAccount>;
  // What requests of the client are charged to: bytes, microseconds of kind `request`, or
  // partitions. nullptr if it has no such quota. The account is for one request: a quota that
  // changes may give the client another one. `user`: without "User:".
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

  // What may still be taken at once. Negative: the client has taken too much.
  int64_t left(QuotaKind kind, std::string_view user, std::string_view client_id, MonoTime now) {
    const AccountPtr asked = account(kind, user, client_id, now);
    return asked ? asked->left(now) : INT64_MAX;
  }

  // Adds the metrics of each client that has a quota: what it takes, and how much longer it is
  // throttled. User names and client ids are escaped as in ZooKeeper.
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
  // "" if there is no such part. Names are in ZooKeeper's form, except those of clients.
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
  using Limits = std::array<std::optional<double>, kKinds>;  // a second
  struct Found {
    double limit;
    Name account;
  };

  // The accounts of a user with a client id, kept because their search takes longer than most
  // requests should wait.
  struct Client {
    uint64_t version = 0;  // out of date if it is not version_
    std::array<AccountPtr, kKinds> accounts;
  };
  struct Shard {
    Mutex mutex;
    ByName<Client> clients GUARDED_BY(mutex);
  };

  AccountPtr find_account(QuotaKind kind, const Name& who, MonoTime now) EXCLUDES(mutex_);
  Client search_accounts(const Name& who, MonoTime now) EXCLUDES(mutex_);
  std::optional<Found> find_limit(size_t kind, const Name& who) const REQUIRES(mutex_);
  std::vector<std::pair<OwnedName, AccountPtr>> accounts_of(size_t kind, size_t most) const
      EXCLUDES(mutex_);
  void make_room(ByName<AccountPtr>& accounts, MonoTime now) REQUIRES(mutex_);
  QuotaAccount::Rules rules_of(QuotaKind kind) const;

  const Windows windows_;
  std::atomic<bool> any_{false};
  std::atomic<uint64_t> version_{1};  // rises when clients may have other accounts than before
  std::array<Shard, 16> shards_;
  mutable Mutex mutex_;
  std::map<std::string, int32_t> entities_by_user_
      GUARDED_BY(mutex_);  // how many entries of limits_ name each user
  ByName<Limits> limits_ GUARDED_BY(mutex_);
  std::array<ByName<AccountPtr>, kKinds> accounts_ GUARDED_BY(mutex_);
  MonoTime cleaned_at_ GUARDED_BY(mutex_){};
};

}  // namespace quokka
