// Formats the error with which kafka-topics exits. Kafka's tool prints the message to standard
// output, and a stack trace to standard error. Scripts search these for the message and for the
// name of the exception, so both are printed, but a person sees each only once.
#pragma once

#include <string>

#include "protocol/base/result.h"

namespace quokka {

enum class ErrorReader {
  one_stream,      // Standard output and standard error go to the same place.
  both_streams,    // They are captured separately.
  standard_error,  // Standard output is discarded, or only standard error is a terminal.
};

ErrorReader error_reader_of(int out_fd, int error_fd);

struct TopicErrorText {
  std::string out, error;
};
TopicErrorText topic_error_text(const Error& error, ErrorReader reader);

}  // namespace quokka
