// Encodes names that clients choose (group ids, client ids, principals) for the place where they
// are shown. Such a name is any sequence of bytes, so it is encoded at the sink, not at the source.
//
// "Control characters" are here C0, DEL and C1, the Unicode line and paragraph separators, and the
// bidirectional embeddings, overrides and isolates, which reorder the text that follows them.
#pragma once

#include <string>
#include <string_view>

namespace quokka {

// For logs and terminals: one line of UTF-8. The bytes of control characters, and bytes that are
// not UTF-8, are written as \xNN. Applying it twice changes nothing.
std::string escape_controls(std::string_view bytes);

// For metric labels and JSON: UTF-8 in which different names stay different. Each byte that is not
// UTF-8 becomes U+FFFD and two hexadecimal digits. So do the bytes of U+FFFD itself, which keeps
// the encoding reversible, and those of control characters other than tab and line feed.
std::string unambiguous_utf8(std::string_view bytes);

// One quoted word that bash and zsh pass to a program unchanged, and that no POSIX shell executes.
// The functions above leave it unchanged. No argument can hold a zero byte: a shell cuts it there.
std::string shell_quoted(std::string_view bytes);

}  // namespace quokka
