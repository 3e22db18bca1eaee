// Notices what happens in the source after a promotion.
#pragma once

#include "broker/link/link_control.h"

namespace quokka::links {

// Stores which promoted mirrors the source has reversed, and notes the records that it has got in
// the others. A source that is gone is no error. It runs on the coordination loop.
Async<Status> watch_former_source(LinkControl& control);

}  // namespace quokka::links
