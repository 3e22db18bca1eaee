// Loads libcurl on first use. Linking it would load some 30 shared libraries into every broker and
// tool, although most of them never send an HTTP request.
#pragma once

#include <curl/curl.h>

#include "protocol/base/result.h"

namespace quokka {

// CURLOPT_PROTOCOLS is deprecated, but libcurl before 7.85 lacks its replacement.
inline constexpr auto kCurlProtocolsOption = static_cast<CURLoption>(CURLOPTTYPE_LONG + 181);

// The functions of libcurl that Quokka calls. Immutable, and valid until the process ends.
struct Libcurl {
  void* library;  // The handle from dlopen.
  decltype(&curl_easy_cleanup) easy_cleanup;
  decltype(&curl_easy_getinfo) easy_getinfo;
  decltype(&curl_easy_init) easy_init;
  decltype(&curl_easy_perform) easy_perform;
  decltype(&curl_easy_setopt) easy_setopt;
  decltype(&curl_easy_strerror) easy_strerror;
  decltype(&curl_free) free;
  decltype(&curl_multi_add_handle) multi_add_handle;
  decltype(&curl_multi_cleanup) multi_cleanup;
  decltype(&curl_multi_info_read) multi_info_read;
  decltype(&curl_multi_init) multi_init;
  decltype(&curl_multi_perform) multi_perform;
  decltype(&curl_multi_poll) multi_poll;
  decltype(&curl_multi_remove_handle) multi_remove_handle;
  decltype(&curl_slist_append) slist_append;
  decltype(&curl_slist_free_all) slist_free_all;
  decltype(&curl_url) url;
  decltype(&curl_url_cleanup) url_cleanup;
  decltype(&curl_url_get) url_get;
  decltype(&curl_url_set) url_set;
};

// Thread-safe. An INVALID_CONFIG error names the package to install.
const Result<Libcurl>& libcurl();

}  // namespace quokka
