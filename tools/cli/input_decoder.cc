#include "tools/cli/input_decoder.h"

#include "protocol/base/text_encoding.h"

namespace quokka {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf", kLittleEndianMark = "\xff\xfe",
                           kBigEndianMark = "\xfe\xff";
constexpr size_t kEncodingSampleBytes = 4096;

// Counts the ASCII characters at the start of UTF-16 text. Returns 0 if the bytes are not text.
size_t ascii_in_utf16(std::string_view bytes, bool is_little_endian) {
  const std::string_view sample = bytes.substr(0, kEncodingSampleBytes);
  std::string text;
  if (sample.size() - append_utf16(sample, is_little_endian, text) >= 4) return 0;
  size_t count = 0;
  for (const char c : text) {
    const auto byte = static_cast<uint8_t>(c);
    // Colored output of a shell has escape characters.
    if (byte < ' ' && c != '\t' && c != '\r' && c != '\n' && c != '\x1b') return 0;
    if (byte < 0x80) ++count;
  }
  return count;
}

bool is_mostly_ascii_in_utf16(std::string_view bytes) {
  const size_t units = bytes.substr(0, kEncodingSampleBytes).size() / 2;
  return units >= 2 &&
         (ascii_in_utf16(bytes, true) > units / 4 || ascii_in_utf16(bytes, false) > units / 4);
}

}  // namespace

Status InputDecoder::decode(std::string_view bytes, bool is_last, std::string& out) {
  if (encoding_ == Encoding::unchanged) {
    out += bytes;
    return {};
  }
  pending_ += bytes;
  if (encoding_ == Encoding::undecided) decide(is_last);
  if (encoding_ == Encoding::unchanged) out += std::exchange(pending_, {});
  const bool is_utf16 = encoding_ != Encoding::undecided && encoding_ != Encoding::unchanged;
  return is_utf16 ? convert(is_last, out) : Status();
}

void InputDecoder::decide(bool is_last) {
  const bool is_little_endian = pending_.starts_with(kLittleEndianMark);
  const bool has_utf16_mark = is_little_endian || pending_.starts_with(kBigEndianMark);
  // No record is complete before its line ends, so waiting for that delays nothing. In UTF-16LE, a
  // zero byte follows the line break.
  const size_t line_end = pending_.find_first_of("\r\n");
  const bool has_line = line_end != std::string::npos &&
                        (!is_little_endian || line_end % 2 == 1 || line_end + 1 < pending_.size());
  if (!is_last && !has_line && pending_.size() < kEncodingSampleBytes) return;

  encoding_ = Encoding::unchanged;
  const std::string unchanged = ". Its bytes are sent unchanged. If it is text, save it as UTF-8";
  if (pending_.starts_with(kUtf8Mark)) {
    pending_.erase(0, kUtf8Mark.size());
  } else if (!has_utf16_mark) {
    if (is_mostly_ascii_in_utf16(pending_))
      warn_(source_ + " looks like UTF-16 without a byte order mark" + unchanged);
  } else if (is_last && pending_.size() == kLittleEndianMark.size()) {
    pending_.clear();  // The file is empty.
  } else if (ascii_in_utf16(pending_, is_little_endian) == 0 ||
             (is_last && pending_.size() % 2 != 0)) {
    warn_(source_ + " begins with a byte order mark, but does not look like UTF-16" + unchanged);
  } else {
    encoding_ = is_little_endian ? Encoding::utf16_little_endian : Encoding::utf16_big_endian;
    converted_bytes_ = kLittleEndianMark.size();
    pending_.erase(0, kLittleEndianMark.size());
    warn_(source_ + " is UTF-16 text, and is converted to UTF-8");
  }
}

Status InputDecoder::convert(bool is_last, std::string& out) {
  const size_t used = append_utf16(pending_, encoding_ == Encoding::utf16_little_endian, out);
  pending_.erase(0, used);
  converted_bytes_ += used;
  if (pending_.empty() || (!is_last && pending_.size() < 4)) return {};
  return invalid_config(source_ + " is not valid UTF-16 at byte " +
                        std::to_string(converted_bytes_) + ". Save it as UTF-8");
}

}  // namespace quokka
