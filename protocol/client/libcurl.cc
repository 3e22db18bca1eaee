#include "protocol/client/libcurl.h"

#include <dlfcn.h>

#include <string>
#include <string_view>

namespace quokka {
namespace {

constexpr const char* kLibcurlFile = "libcurl.so.4";
constexpr unsigned kLibcurlVersionMin = 0x074c00;  // RHEL 9 has 7.76.

Error unusable_libcurl(const std::string& reason) {
  return invalid_config(
      "HTTP requests need libcurl 7.76 or newer with OpenSSL 3 (Debian's package libcurl4): " +
      reason);
}

Result<Libcurl> load_libcurl() {
  Libcurl curl{};
  curl.library = ::dlopen(kLibcurlFile, RTLD_NOW | RTLD_LOCAL);
  if (curl.library == nullptr) return unusable_libcurl(::dlerror());
  const char* missing = nullptr;
  const auto find = [&](const char* name, auto& function) {
    function =
        reinterpret_cast<std::remove_reference_t<decltype(function)>>(::dlsym(curl.library, name));
    if (function == nullptr) missing = name;
  };
  decltype(&curl_global_init) global_init = nullptr;
  decltype(&curl_version_info) get_version = nullptr;
  find("curl_global_init", global_init);
  find("curl_version_info", get_version);
  find("curl_easy_cleanup", curl.easy_cleanup);
  find("curl_easy_getinfo", curl.easy_getinfo);
  find("curl_easy_init", curl.easy_init);
  find("curl_easy_perform", curl.easy_perform);
  find("curl_easy_setopt", curl.easy_setopt);
  find("curl_easy_strerror", curl.easy_strerror);
  find("curl_free", curl.free);
  find("curl_multi_add_handle", curl.multi_add_handle);
  find("curl_multi_cleanup", curl.multi_cleanup);
  find("curl_multi_info_read", curl.multi_info_read);
  find("curl_multi_init", curl.multi_init);
  find("curl_multi_perform", curl.multi_perform);
  find("curl_multi_poll", curl.multi_poll);
  find("curl_multi_remove_handle", curl.multi_remove_handle);
  find("curl_slist_append", curl.slist_append);
  find("curl_slist_free_all", curl.slist_free_all);
  find("curl_url", curl.url);
  find("curl_url_cleanup", curl.url_cleanup);
  find("curl_url_get", curl.url_get);
  find("curl_url_set", curl.url_set);
  if (missing != nullptr)
    return unusable_libcurl(std::string(kLibcurlFile) + " has no function " + missing);
  if (const CURLcode code = global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK)
    return unusable_libcurl(curl.easy_strerror(code));
  // With another TLS library, the context that apply_exported_tls() gets would be of another type.
  const auto* const version = get_version(CURLVERSION_NOW);
  const std::string tls = version->ssl_version == nullptr ? "no TLS" : version->ssl_version;
  if (version->version_num < kLibcurlVersionMin || !tls.starts_with("OpenSSL/") ||
      tls.starts_with("OpenSSL/1."))
    return unusable_libcurl("this machine has " + std::string(version->version) + " with " + tls);
  return curl;
}

}  // namespace

const Result<Libcurl>& libcurl() {
  static const Result<Libcurl> loaded = load_libcurl();
  return loaded;
}

}  // namespace quokka
