// Turns the error responses of S3 and STS into errors that name the cause and the remedy.
#pragma once

#include <initializer_list>
#include <string_view>

#include "protocol/objects/s3/http_pool.h"
#include "protocol/objects/s3/xml_element.h"

namespace quokka {

// The codes with which stores reject a body that does not match its checksum.
inline constexpr std::string_view kDamagedBodyCodes[] = {
    "BadDigest", "InvalidDigest", "XAmzContentChecksumMismatch", "XAmzContentSHA256Mismatch"};

// Whether the store asks its client to send fewer requests.
bool is_s3_throttling(int status, std::string_view code);
// Whether the same request may succeed if it is sent again. `code` is S3's name of the error.
bool is_transient_s3_error(int status, std::string_view code);

// `error` is the <Error> element, which may be absent. A server may quote the request, so the
// `secrets` are removed from its message.
Error s3_error_of(const PooledResponse& response, const XmlElement& error,
                  std::initializer_list<std::string_view> secrets);

// For a response that does not follow the protocol. `defect` completes "the response ...".
Error malformed_response(std::string_view defect);

}  // namespace quokka
