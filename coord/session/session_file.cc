#include "coord/session/session_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string_view>

#include "protocol/base/guard.h"
#include "protocol/base/hex_text.h"

namespace quokka {
namespace {

std::optional<std::string> unhex(std::string_view text) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); i += 2) bytes += static_cast<char>(hex_number_in(text.substr(i, 2)).value_or(0));
  return lower_hex(quokka::bytes_of(bytes)) == text ? std::optional(bytes) : std::nullopt;
}

std::string id_bytes(int64_t id) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(static_cast<uint64_t>(id) >> shift);
  return bytes;
}

Error failed(const std::string& path, const char* what) {
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, "cannot " + std::string(what) + " the ZooKeeper session file " + path + ": " + std::strerror(errno)};
}

bool write_all(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(fd, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return false;
    text.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

}  // namespace

std::optional<SessionKey> read_session_file(const SessionFile& from) {
  std::ifstream file(from.path);
  std::string version;
  std::string id_line;
  std::string password_line;
  std::string place_line;
  if (!std::getline(file, version) || !std::getline(file, id_line) || !std::getline(file, password_line) || !std::getline(file, place_line))
    return std::nullopt;
  if (version != "version=3" || id_line.rfind("session_id=", 0) != 0 || password_line.rfind("password=", 0) != 0) return std::nullopt;
  if (guard_on("H33 g") && (from.place.empty() || place_line != "place=" + from.place)) return std::nullopt;
  const std::optional<std::string> id = unhex(std::string_view(id_line).substr(11));
  const std::optional<std::string> password = unhex(std::string_view(password_line).substr(9));
  SessionKey key;
  if (!id || id->size() != 8 || !password || password->size() != key.password.size()) return std::nullopt;
  uint64_t value = 0;
  for (const char c : *id) value = value << 8 | static_cast<uint8_t>(c);
  key.id = static_cast<int64_t>(value);
  std::memcpy(key.password.data(), password->data(), key.password.size());
  if (key.id == 0) return std::nullopt;
  return key;
}

Status write_session_file(const SessionFile& file, const SessionKey& key) {
  const std::string& path = file.path;
  const std::string temporary = path + ".tmp";
  const std::string text = "version=3\nsession_id=" + lower_hex(bytes_of(id_bytes(key.id))) + "\npassword=" +
                           lower_hex(bytes_of({key.password.data(), key.password.size()})) + "\nplace=" + file.place + "\n";
  ::unlink(temporary.c_str());
  const int fd = ::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd < 0) return failed(temporary, "create");
  const bool written = write_all(fd, text);
  if (::close(fd) != 0 || !written) return failed(temporary, "write");
  if (::rename(temporary.c_str(), path.c_str()) != 0) return failed(path, "rename");
  return {};
}

void remove_session_file(const SessionFile& file) { ::unlink(file.path.c_str()); }

}  // namespace quokka
