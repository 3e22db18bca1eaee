// The page docs/reference/configuration-reference.md, made from the declarations of keys.
#pragma once

#include <string>

namespace quokka {

std::string config_reference();

}  // namespace quokka
