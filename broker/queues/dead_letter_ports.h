// Connects the writer of dead letters to a node.
#pragma once

#include "broker/queues/dead_letters/topic_dead_letter_writer.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

TopicDeadLetterWriter::Settings dead_letter_settings(const NodeContext& context);
// Needs the parts of RequestSubsystem.
TopicDeadLetterWriter::Ports dead_letter_ports(NodeContext& context);

}  // namespace quokka
