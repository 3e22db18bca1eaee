// Formats the error with which kafka-topics exits. Kafka's tool prints the message to standard
// output, and a stack trace to standard error. Scripts search these for the message and for the
// name of the exception, so each stream has the message unless both go to the same place.
#pragma once

#include <string>

#include "protocol/base/result.h"

namespace quokka {

// Returns true if both file descriptors write to the same terminal, pipe or file.
bool have_same_destination(int out_fd, int error_fd);

struct TopicErrorText {
  std::string out, error;
};
TopicErrorText topic_error_text(const Error& error, bool is_one_stream);

}  // namespace quokka
