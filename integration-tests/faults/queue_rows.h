// Faults of the three brokers on which a share group depends.
#pragma once

#include "integration-tests/faults/scene.h"

namespace quokka {

// F41 to F43. The killed broker stays down until the group works without it.
void kill_queue_leader(Scene& scene);
void kill_share_coordinator(Scene& scene);
void kill_share_group_coordinator(Scene& scene);
// F44
void restart_each_under_queue(Scene& scene);

}  // namespace quokka
