#include "tools/commands/topic_error.h"

#include <sys/stat.h>

#include <string_view>
#include <utility>

#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

constexpr std::pair<ErrorCode, std::string_view> kTopicExceptions[] = {
    {ErrorCode::TOPIC_ALREADY_EXISTS, "TopicExists"},
    {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "UnknownTopicOrPartition"},
    {ErrorCode::INVALID_TOPIC_EXCEPTION, "InvalidTopic"},
    {ErrorCode::INVALID_PARTITIONS, "InvalidPartitions"},
    {ErrorCode::INVALID_REPLICATION_FACTOR, "InvalidReplicationFactor"},
    {ErrorCode::INVALID_REPLICA_ASSIGNMENT, "InvalidReplicaAssignment"},
    {ErrorCode::INVALID_CONFIG, "InvalidConfiguration"},
    {ErrorCode::POLICY_VIOLATION, "PolicyViolation"},
    {ErrorCode::TOPIC_DELETION_DISABLED, "TopicDeletionDisabled"},
    {ErrorCode::TOPIC_AUTHORIZATION_FAILED, "TopicAuthorization"},
    {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "ClusterAuthorization"},
    {ErrorCode::SASL_AUTHENTICATION_FAILED, "SaslAuthentication"},
    {ErrorCode::REQUEST_TIMED_OUT, "Timeout"}};

std::string error_names(const Error& error) {
  const std::string package = "org.apache.kafka.common.errors.";
  // The protocol has no error code for a failed TLS handshake.
  if (error.code == ErrorCode::INVALID_CONFIG && error.message.contains("SSL handshake failed"))
    return package + "SslAuthenticationException";
  std::string names(name(error.code));
  for (const auto& [code, exception] : kTopicExceptions)
    if (code == error.code) names += ", " + package + std::string(exception) + "Exception";
  return names;
}

}  // namespace

bool have_same_destination(int out_fd, int error_fd) {
  struct stat out{};
  struct stat error{};
  return ::fstat(out_fd, &out) == 0 && ::fstat(error_fd, &error) == 0 &&
         out.st_dev == error.st_dev && out.st_ino == error.st_ino;
}

TopicErrorText topic_error_text(const Error& error, bool is_one_stream) {
  const std::string message = escape_controls(error.message), names = error_names(error);
  const std::string line = "Error while executing topic command : " + message;
  if (is_one_stream) return {line + " (" + names + ")\n", ""};
  return {line + "\n", "ERROR " + names + ": " + message + "\n"};
}

}  // namespace quokka
