#include "protocol/client/token_login.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <chrono>
#include <fstream>
#include <iterator>
#include <utility>

#include "protocol/base/backoff.h"
#include "protocol/base/hex_text.h"
#include "protocol/base/json_object.h"
#include "protocol/base/text_encoding.h"
#include "protocol/base/text_parts.h"
#include "protocol/client/waiting_loop.h"
#include "protocol/security/base64_url.h"
#include "protocol/security/bearer_client.h"
#include "protocol/security/crypto.h"
#include "protocol/security/jaas.h"

namespace quokka {
namespace {

constexpr const char* kUrl = "sasl.oauthbearer.token.endpoint.url";
constexpr Duration kTokenReadTimeout = Duration::seconds(10);
// A token is renewed after this share of its lifetime (sasl.login.refresh.window.factor).
constexpr int64_t kUsedPercent = 80;

// Encodes the text as application/x-www-form-urlencoded.
std::string form_text(std::string_view text) {
  std::string coded = percent_encoded(text, "-_.* ");
  std::ranges::replace(coded, ' ', '+');
  return coded;
}

std::shared_ptr<const SaslLogin> login_with(std::string token, std::string problem,
                                            WallTime expires = {}, std::string extensions = {}) {
  return std::make_shared<const SaslLogin>(SaslLogin{std::string(kOauthBearer), "",
                                                     std::move(token), false, std::move(problem),
                                                     nullptr, expires, std::move(extensions)});
}

// Returns the `exp` claim of a JWT (RFC 7519). Validating the token is left to the broker.
std::optional<WallTime> end_of(std::string_view token) {
  const size_t first = token.find('.'),
               second = first == std::string_view::npos ? first : token.find('.', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  const auto claims = from_base64_url(token.substr(first + 1, second - first - 1));
  if (!claims) return std::nullopt;
  const std::optional<boost::json::object> object = parse_json_object(text_of(*claims));
  const boost::json::value* expires = object ? object->if_contains("exp") : nullptr;
  if (expires == nullptr || !expires->is_number()) return std::nullopt;
  const auto seconds = expires->to_number<double>();
  if (!(seconds > 0 && seconds < 1e11)) return std::nullopt;
  return WallTime{static_cast<int64_t>(seconds * 1000)};
}

// Kafka's client retries network errors, and every status but these.
bool is_worth_retrying(const Result<HttpResponse>& response) {
  constexpr int kFinalStatuses[] = {200, 201, 400, 401, 402, 403, 404, 405, 406, 407,
                                    409, 410, 411, 412, 413, 414, 415, 501, 505};
  if (!response) return response.code() == ErrorCode::NETWORK_EXCEPTION;
  return !std::ranges::contains(kFinalStatuses, response->status);
}

}  // namespace

TokenLogin::TokenLogin()
    : login_(login_with("", "no token has come from the identity provider yet")) {}

Result<std::shared_ptr<TokenLogin>> TokenLogin::open(const ConfigLookup& value) {
  const auto text = [&value](const char* key) {
    return std::string(trimmed(value(key).value_or("")));
  };
  const std::string handler = text("sasl.login.callback.handler.class");
  if (!handler.empty() && !handler.ends_with(".OAuthBearerLoginCallbackHandler"))
    return invalid_config(
        "sasl.login.callback.handler.class=" + handler +
        ": classes cannot be loaded; "
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler is built in");
  Settings settings{text(kUrl), text("sasl.jaas.config"),
                    boolean_in(text("sasl.oauthbearer.header.urlencode")) == true};
  std::optional<Duration> backoff, retry_time;
  for (const auto& [key, duration] :
       {std::pair{"sasl.login.connect.timeout.ms", &settings.connect_timeout},
        std::pair{"sasl.login.read.timeout.ms", &settings.read_timeout},
        std::pair{"sasl.login.retry.backoff.ms", &backoff},
        std::pair{"sasl.login.retry.backoff.max.ms", &retry_time}}) {
    if (text(key).empty()) continue;
    const std::optional<int64_t> millis = number_in(text(key));
    if (!millis || *millis < 0)
      return invalid_config(key + ("=" + text(key)) + ": it must be a number of milliseconds");
    *duration = Duration::millis(*millis);
  }
  settings.retry_backoff = backoff.value_or(settings.retry_backoff);
  settings.retry_time_max = retry_time.value_or(Duration::seconds(10));
  return open(settings);
}

Result<std::shared_ptr<TokenLogin>> TokenLogin::open(const Settings& settings) {
  const std::shared_ptr<TokenLogin> login(new TokenLogin);
  HttpRequest& request = login->request_;
  request.url = settings.url;
  if (request.url.empty())
    return invalid_config(std::string(kUrl) +
                          " is missing, which a login with OAUTHBEARER needs: where tokens come "
                          "from, as an https:// or file:// address");
  // A token file needs no JAAS config.
  const Result<JaasEntry> entry = parse_jaas(settings.jaas);
  const Result<std::string> extensions = bearer_extensions(entry ? *entry : JaasEntry());
  if (!extensions) return invalid_config("sasl.jaas.config: " + extensions.error().message);
  login->extensions_ = *extensions;
  if (request.url.starts_with("file:")) {
    // file:/path and file:///path are the same.
    login->file_ = request.url.substr(request.url.starts_with("file://") ? 7 : 5);
    return login;
  }
  if (const Status usable = check_http_url(request.url); !usable)
    return invalid_config(std::string(kUrl) + ": " + usable.error().message);
  // Java treats 0 as no timeout. Here 0 selects the default, so that no request hangs forever.
  if (settings.connect_timeout > Duration{}) request.connect_timeout = settings.connect_timeout;
  request.timeout =
      request.connect_timeout.value_or(Duration{}) +
      (settings.read_timeout > Duration{} ? *settings.read_timeout : kTokenReadTimeout);
  login->retry_backoff_ = std::max(settings.retry_backoff, Duration::millis(1));
  login->retry_time_max_ = settings.retry_time_max;
  if (!entry) return invalid_config("sasl.jaas.config: " + entry.error().message);
  const std::string id(trimmed(entry->option("clientId").value_or(""))),
      secret(trimmed(entry->option("clientSecret").value_or("")));
  if (id.empty() || secret.empty())
    return invalid_config(
        "sasl.jaas.config for OAUTHBEARER needs the options clientId and clientSecret");
  request.headers = {
      "Authorization: Basic " +
      to_base64(bytes_of(settings.encodes_header ? form_text(id) + ":" + form_text(secret)
                                                 : id + ":" + secret))};
  const std::string scope(trimmed(entry->option("scope").value_or("")));
  request.form =
      "grant_type=client_credentials" + (scope.empty() ? "" : "&scope=" + form_text(scope));
  const Result<TlsSettings> tls =
      read_tls_settings([&](const std::string& key) { return entry->option(key); });
  if (!tls) return invalid_config("sasl.jaas.config: " + tls.error().message);
  Result<std::shared_ptr<const TlsContext>> context =
      TlsContext::make(*tls, TlsContext::Side::client);
  if (!context) return invalid_config("sasl.jaas.config: " + context.error().message);
  request.tls = *std::move(context);
  return login;
}

Result<HttpResponse> TokenLogin::request_with_retries(std::optional<Duration> time_max) const {
  WaitingLoop loop;
  if (time_max) loop.set_deadline(loop.now() + *time_max);
  Backoff backoff{
      .first = retry_backoff_, .cap = {Duration::us_max}, .deadline = loop.now() + retry_time_max_};
  HttpRequest request = request_;
  while (true) {
    // libcurl takes 0 as no timeout.
    request.timeout = std::max(loop.limited(request_.timeout), Duration::millis(1));
    Result<HttpResponse> response = send_http(request);
    const std::optional<MonoTime> next = backoff.next_attempt(loop.now());
    if (!is_worth_retrying(response) || !next) return response;
    loop.run_until([] { return false; }, *next - loop.now());
    if (loop.is_past_deadline()) return response;
  }
}

Result<TokenLogin::Token> TokenLogin::get_token(std::optional<Duration> time_max) const {
  Token token;
  if (!file_.empty()) {
    std::ifstream file(file_, std::ios::binary);
    if (!file) return invalid_config("the file " + file_ + " cannot be read");
    const Result<std::string> text =
        utf8_of_file(std::string(std::istreambuf_iterator<char>(file), {}));
    if (!text) return invalid_config(file_ + ": " + text.error().message);
    token.text = trimmed(*text);
  } else {
    const Result<std::string> page = successful_body(request_with_retries(time_max));
    if (!page) return page.error();
    const std::optional<boost::json::object> object = parse_json_object(*page);
    const boost::json::value* text = object ? object->if_contains("access_token") : nullptr;
    if (text == nullptr || !text->is_string())
      return invalid_config("the response has no access_token");
    token.text = trimmed(std::string(text->get_string().data(), text->get_string().size()));
  }
  const std::optional<WallTime> expires = end_of(token.text);
  if (!expires) return invalid_config("what came is no token (JWT) with the claim exp");
  token.expires = *expires;
  return token;
}

void TokenLogin::drop_expired_token(WallTime now) {
  if (expires_ <= now && !last_failure_.empty())
    login_.set(login_with("", "cannot get a token from " + last_failure_));
}

Status TokenLogin::renew(WallTime now, std::optional<Duration> time_max) {
  {
    MutexLock lock(mutex_);
    drop_expired_token(now);
    if (now < due_ || std::exchange(is_renewing_, true)) return {};
  }
  const auto began = std::chrono::steady_clock::now();
  if (request_.tls)
    if (auto reloaded = TlsContext::reloaded(request_.tls)) request_.tls = *std::move(reloaded);
  Result<Token> token = get_token(time_max);
  if (token && token->expires <= now) token = invalid_config("the token has expired");
  MutexLock lock(mutex_);
  is_renewing_ = false;
  if (token) {
    // From now on the caller retries, and reports each failure without delay.
    retry_time_max_ = {};
    expires_ = token->expires;
    due_ = WallTime{now.ms + (token->expires.ms - now.ms) * kUsedPercent / 100};
    backoff_.reset();
    last_failure_.clear();
    login_.set(login_with(std::move(token->text), "", expires_, extensions_));
    return {};
  }
  // An unresponsive provider takes longer than the backoff, which therefore begins only now.
  now.ms += (std::chrono::steady_clock::now() - began) / std::chrono::milliseconds(1);
  due_ = WallTime{now.ms + backoff_.next_delay().to_millis()};
  last_failure_ = std::string(kUrl) + "=" + request_.url + ": " + token.error().message;
  drop_expired_token(now);
  return Error{token.code(), last_failure_};
}

}  // namespace quokka
