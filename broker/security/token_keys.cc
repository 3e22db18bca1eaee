#include "broker/security/token_keys.h"

#include <fstream>
#include <iterator>

#include "protocol/base/log.h"
#include "protocol/client/http_client.h"

namespace quokka {
namespace {

constexpr std::string_view kKey = "sasl.oauthbearer.jwks.endpoint.url";
constexpr Duration kTimeout = Duration::seconds(5);

}  // namespace

Result<std::shared_ptr<TokenKeys>> TokenKeys::open(Source source) {
  const std::shared_ptr<TokenKeys> keys(new TokenKeys(std::move(source)));
  const std::string& url = keys->source_.url;
  if (url.starts_with("file:")) {
    // file:/path and file:///path are the same.
    keys->file_ = url.substr(url.starts_with("file://") ? 7 : 5);
    Result<std::shared_ptr<const WebKeys>> first = keys->read();
    if (!first) return invalid_config(std::string(kKey) + ": " + first.error().message);
    MutexLock lock(keys->mutex_);
    keys->keys_ = *std::move(first);
    return keys;
  }
  if (const Status usable = check_http_url(url); !usable)
    return invalid_config(std::string(kKey) + ": " + usable.error().message);
  return keys;
}

std::shared_ptr<const WebKeys> TokenKeys::get() const {
  MutexLock lock(mutex_);
  return keys_;
}

void TokenKeys::begin_with(const TokenKeys& other) {
  if (other.source_.url != source_.url) return;
  std::shared_ptr<const WebKeys> known = other.get();
  MutexLock lock(mutex_);
  if (!keys_) keys_ = std::move(known);
}

Result<std::shared_ptr<const WebKeys>> TokenKeys::read() const {
  std::string text;
  if (file_.empty()) {
    const auto tls = source_.tls ? TlsContext::reloaded(source_.tls) : source_.tls;
    Result<std::string> page = fetch_http({source_.url, tls ? *tls : source_.tls, kTimeout});
    if (!page) return page.error();
    text = *std::move(page);
  } else {
    std::ifstream file(file_, std::ios::binary);
    if (!file) return invalid_config("the file " + file_ + " cannot be read");
    text.assign(std::istreambuf_iterator<char>(file), {});
  }
  return WebKeys::parse(text);
}

void TokenKeys::look(WallTime now) {
  if (now < due_ && !is_missed_.exchange(false)) return;
  Result<std::shared_ptr<const WebKeys>> next = read();
  if (!next) {
    log_error_every(
        Duration::seconds(60), "The keys of the identity provider cannot be read, so {}: {}",
        get() ? "the old ones stay" : "nobody can log in with a token", next.error().message);
    return;  // the next look tries again
  }
  due_ = WallTime{now.ms + source_.interval.to_millis()};
  MutexLock lock(mutex_);
  keys_ = *std::move(next);
}

}  // namespace quokka
