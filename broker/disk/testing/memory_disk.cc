#include "broker/disk/testing/memory_disk.h"

#include <algorithm>
#include <atomic>
#include <set>

#include "broker/disk/testing/memory_content.h"

namespace quokka {

namespace {

// One file or directory, shared by its names and open handles.
struct Node {
  bool directory = false;
  MemoryContent content;
  int64_t modified_ms = 0;
};
using NodePtr = std::shared_ptr<Node>;
using Names = std::map<std::string, NodePtr>;

bool is_below(const std::string& path, const std::string& directory) {
  return path.size() > directory.size() + 1 && path.compare(0, directory.size(), directory) == 0 && path[directory.size()] == '/';
}

// A directory's entries go with it, as on a real disk where they belong to the directory and not to its name.
void move_below(Names& names, const std::string& from, const std::string& to) {
  Names moved;
  for (auto at = names.upper_bound(from + '/'); at != names.end() && is_below(at->first, from);) {
    moved.emplace(to + at->first.substr(from.size()), at->second);
    at = names.erase(at);
  }
  names.merge(moved);
}

// The name that `path` has now is durable; if it is a directory that was renamed, the one from before is so no longer.
void make_durable(Names& durable, const std::string& path, const NodePtr& node) {
  NodePtr& known = durable[path];
  if (known == node) return;
  known = node;
  if (!node->directory) return;
  const auto before = std::find_if(durable.begin(), durable.end(), [&](const auto& entry) { return entry.second == node && entry.first != path; });
  if (before == durable.end()) return;
  const std::string from = before->first;
  durable.erase(before);
  move_below(durable, from, path);
}

// A creation, rename or removal that no sync of its directory has made durable yet.
struct NameChange {
  NodePtr directory;
  NodePtr node;
  std::string name;  // The node's name in the directory from now on. It is empty for a removal.
};

void apply_name_change(const NameChange& change, Names& durable) {
  const auto home = std::find_if(durable.begin(), durable.end(), [&](const auto& entry) { return entry.second == change.directory; });
  if (home == durable.end()) return;
  const std::string path = home->first + "/" + change.name;
  if (change.node->directory) {
    // Two directories cannot be merged: the rename that freed the name would have to be durable.
    if (!change.name.empty() && !durable.contains(path)) make_durable(durable, path, change.node);
    return;
  }
  std::erase_if(durable, [&](const auto& entry) { return entry.second == change.node; });
  if (!change.name.empty()) durable[path] = change.node;
}

Error no_space(const std::string& path) { return Error{kOutOfSpace, path + ": No space left on device"}; }
Error missing(const std::string& path) { return Error{ErrorCode::KAFKA_STORAGE_ERROR, path + ": no such file or directory"}; }

}  // namespace

struct MemoryDisk::State {
  mutable Mutex mutex;
  Names names GUARDED_BY(mutex);    // as programs see them
  Names durable GUARDED_BY(mutex);  // as a power loss leaves them
  std::vector<NameChange> unsynced_names GUARDED_BY(mutex);
  std::atomic<int64_t> open_files{0};
  std::atomic<int64_t> open_files_max{INT32_MAX};
  std::map<std::string, int64_t> locks GUARDED_BY(mutex);
  int64_t life GUARDED_BY(mutex) = 0;  // rises at every power loss or kill
  std::map<std::string, int64_t> free_bytes GUARDED_BY(mutex);
  std::map<std::string, DiskSpace> capacities GUARDED_BY(mutex);  // only the totals are set
  std::optional<std::string> elsewhere GUARDED_BY(mutex);  // see mount_elsewhere()
  std::function<bool(const Operation&)> fails GUARDED_BY(mutex);
  bool out_of_descriptors GUARDED_BY(mutex) = false;
  std::string only_operation GUARDED_BY(mutex);
  bool syncs_file_system GUARDED_BY(mutex) = true;
  bool cold GUARDED_BY(mutex) = false;
  bool failed_syncs_drop GUARDED_BY(mutex) = false;
  std::function<int64_t()> now_ms GUARDED_BY(mutex);
  std::vector<Operation> operations GUARDED_BY(mutex);

  int64_t now() const REQUIRES(mutex) { return now_ms ? now_ms() : 0; }

  Status ask(const char* name, const std::string& path, const std::string& to = {}) REQUIRES(mutex) {
    Operation operation{name, path, to};
    const bool refused = fails && fails(operation);
    operations.push_back(operation);
    const bool is_out = open_files >= open_files_max || (out_of_descriptors && (only_operation.empty() || operation.name == only_operation));
    if (is_out && (operation.name == "open" || operation.name == "list" || operation.name == "sync_directory"))
      return Error{kOutOfDescriptors, std::string(name) + " " + path + ": Too many open files"};
    if (refused) return Error{ErrorCode::KAFKA_STORAGE_ERROR, std::string(name) + " " + path + ": Input/output error"};
    return {};
  }

  DiskSpace less_usage(const std::string& directory, DiskSpace space) const REQUIRES(mutex) {
    space.free_bytes = space.total_bytes;
    space.free_inodes = space.total_inodes;
    for (auto at = names.upper_bound(directory + '/'); at != names.end() && is_below(at->first, directory); ++at) {
      space.free_bytes -= std::ssize(at->second->content.cached());
      --space.free_inodes;
    }
    return space;
  }
  // nullopt if set_room() has not limited the file system of `path`.
  std::optional<DiskSpace> room_for(const std::string& path) const REQUIRES(mutex) {
    for (const auto& [directory, capacity] : capacities) {
      if (path != directory && !is_below(path, directory)) continue;
      const DiskSpace left = less_usage(directory, capacity);
      return DiskSpace{left.total_bytes, std::max<int64_t>(left.free_bytes, 0), left.total_inodes, std::max<int64_t>(left.free_inodes, 0)};
    }
    return std::nullopt;
  }
  bool lacks_inode(const std::string& path) const REQUIRES(mutex) {
    const auto room = room_for(path);
    return room && room->free_inodes == 0 && !names.contains(path);
  }
  void note_name(const std::string& path, const NodePtr& node, bool is_removed = false) REQUIRES(mutex) {
    const auto directory = names.find(parent_directory(path));
    if (directory != names.end()) unsynced_names.push_back({directory->second, node, is_removed ? "" : path.substr(path.rfind('/') + 1)});
  }

  // Leaves the durable names, each file with the content that `kept` returns for it.
  void restart(const std::function<std::string(const std::string&, const MemoryContent&)>& kept) REQUIRES(mutex) {
    Names left;
    for (const auto& [path, node] : durable)
      left.emplace(path, std::make_shared<Node>(Node{node->directory, MemoryContent(kept(path, node->content)), node->modified_ms}));
    durable = left;
    names = std::move(left);
    unsynced_names.clear();
    locks.clear();
    ++life;
  }

  // What is in the directory has the name that it has now also after a power loss.
  Status make_names_durable(const std::string& path) REQUIRES(mutex) {
    const auto self = names.find(path);
    if (self == names.end()) return missing(path);
    std::erase_if(unsynced_names, [&](const NameChange& change) { return change.directory == self->second; });
    const auto is_child = [](const std::string& name, const std::string& of) {
      return is_below(name, of) && name.find('/', of.size() + 1) == std::string::npos;
    };
    // A directory that was renamed has its old name until the one above is synced. What it holds is durable there.
    const auto known = std::find_if(durable.begin(), durable.end(), [&](const auto& entry) { return entry.second == self->second; });
    const std::string home = known == durable.end() ? path : known->first;
    std::set<std::string> held;
    for (const auto& [name, node] : names)
      if (is_child(name, path)) make_durable(durable, *held.insert(home + name.substr(path.size())).first, node);
    std::erase_if(durable, [&](const auto& entry) { return is_child(entry.first, home) && !held.contains(entry.first); });
    // Directories that hold it are taken as durable: they are made once, at set-up.
    for (std::string at = home == path ? path : parent_directory(home); at != "/" && at != "."; at = parent_directory(at)) {
      const auto found = names.find(at);
      if (found != names.end()) make_durable(durable, at, found->second);
    }
    return {};
  }

  Status sync_all(const std::string& directory) REQUIRES(mutex) {
    Status status = ask("sync_all", directory);
    std::vector<std::string> directories{directory};
    for (const auto& [path, node] : names) {
      if (!is_below(path, directory) || path == elsewhere || (elsewhere && is_below(path, *elsewhere))) continue;
      if (status)
        node->content.sync();
      else if (failed_syncs_drop)
        node->content.drop_unsynced();
      if (node->directory) directories.push_back(path);
    }
    for (const std::string& each : directories)
      if (status) status = make_names_durable(each);
    return status;
  }
};

namespace {

class MemoryFileSystem final : public FileSystem {
 public:
  MemoryFileSystem(std::shared_ptr<MemoryDisk::State> state, std::string directory) : state_(std::move(state)), directory_(std::move(directory)) {}
  Status sync() override {
    MutexLock lock(state_->mutex);
    return state_->sync_all(directory_);
  }

 private:
  const std::shared_ptr<MemoryDisk::State> state_;
  const std::string directory_;
};

class MemoryFile final : public File {
 public:
  MemoryFile(std::shared_ptr<MemoryDisk::State> state, std::string path, NodePtr node)
      : state_(std::move(state)), path_(std::move(path)), node_(std::move(node)) {
    ++state_->open_files;
  }
  ~MemoryFile() override { --state_->open_files; }

  const std::string& path() const override { return path_; }
  int fd() const override { return -1; }
  Result<int64_t> size() const override {
    MutexLock lock(state_->mutex);
    return static_cast<int64_t>(node_->content.cached().size());
  }
  Result<size_t> read_at(MutableBytes into, int64_t position) const override {
    MutexLock lock(state_->mutex);
    if (auto status = state_->ask("read", path_); !status) return status.error();
    const auto from = static_cast<size_t>(position);
    const std::string& cached = node_->content.cached();
    if (from >= cached.size()) return size_t{0};
    const size_t count = std::min(into.size(), cached.size() - from);
    std::memcpy(into.data(), cached.data() + from, count);
    return count;
  }
  bool is_cached(int64_t, int64_t) const override {
    MutexLock lock(state_->mutex);
    return !state_->cold;
  }
  void read_ahead(int64_t, int64_t) const override {}
  void forget_cached(int64_t position, int64_t length) const override {
    MutexLock lock(state_->mutex);
    (void)state_->ask("forget_cached", path_);
    node_->content.evict(static_cast<size_t>(position), length == 0 ? SIZE_MAX : static_cast<size_t>(position + length));
  }
  void start_writeback(int64_t, int64_t) const override {
    MutexLock lock(state_->mutex);
    (void)state_->ask("writeback", path_);
  }
  Status write_at(Bytes bytes, int64_t position) override {
    MutexLock lock(state_->mutex);
    auto status = state_->ask("write", path_);
    size_t count = status.ok() ? bytes.size() : bytes.size() / 2;
    if (const auto room = state_->room_for(path_); room && status) {
      const int64_t fits = room->free_bytes + std::ssize(node_->content.cached()) - position;
      count = std::min(count, static_cast<size_t>(std::max<int64_t>(fits, 0)));
      if (count < bytes.size()) status = no_space(path_);
    }
    node_->content.write(static_cast<size_t>(position), text_of(bytes.first(count)));
    node_->modified_ms = state_->now();
    return status;
  }
  Status write_parts_at(std::span<const Bytes> parts, int64_t position) override {
    std::vector<uint8_t> all;
    for (const Bytes part : parts) all.insert(all.end(), part.begin(), part.end());
    return write_at(all, position);
  }
  Status truncate(int64_t size) override {
    MutexLock lock(state_->mutex);
    if (auto status = state_->ask("truncate", path_); !status) return status;
    node_->content.truncate(static_cast<size_t>(size));
    return {};
  }
  void preallocate(int64_t, int64_t) override {}
  Status set_modified(WallTime when) override {
    MutexLock lock(state_->mutex);
    node_->modified_ms = when.ms;
    return {};
  }
  Status sync() override {
    MutexLock lock(state_->mutex);
    if (auto status = state_->ask("sync", path_); !status) {
      if (state_->failed_syncs_drop) node_->content.drop_unsynced();
      return status;
    }
    node_->content.sync();
    return {};
  }

 private:
  const std::shared_ptr<MemoryDisk::State> state_;
  const std::string path_;
  const NodePtr node_;
};

class MemoryLock final : public DirectoryLock {
 public:
  MemoryLock(std::shared_ptr<MemoryDisk::State> state, std::string path, int64_t life)
      : state_(std::move(state)), path_(std::move(path)), life_(life) {}
  ~MemoryLock() override {
    MutexLock lock(state_->mutex);
    if (state_->life == life_) state_->locks.erase(path_);
  }

 private:
  const std::shared_ptr<MemoryDisk::State> state_;
  const std::string path_;
  const int64_t life_;
};

}  // namespace

MemoryDisk::MemoryDisk() : state_(std::make_shared<State>()) {}
MemoryDisk::~MemoryDisk() = default;

void MemoryDisk::set_fault(std::function<bool(const Operation&)> fails) {
  MutexLock lock(state_->mutex);
  state_->fails = std::move(fails);
}

void MemoryDisk::set_out_of_descriptors(bool out, const std::string& only) {
  MutexLock lock(state_->mutex);
  state_->out_of_descriptors = out;
  state_->only_operation = only;
}

void MemoryDisk::set_cold(bool cold) {
  MutexLock lock(state_->mutex);
  state_->cold = cold;
}

std::vector<MemoryDisk::Operation> MemoryDisk::operations() const {
  MutexLock lock(state_->mutex);
  return state_->operations;
}

void MemoryDisk::forget_operations() {
  MutexLock lock(state_->mutex);
  state_->operations.clear();
}

void MemoryDisk::set_failed_syncs_drop(bool drop) {
  MutexLock lock(state_->mutex);
  state_->failed_syncs_drop = drop;
}

void MemoryDisk::lose_power(const Torn& torn) {
  MutexLock lock(state_->mutex);
  state_->restart([&torn](const std::string& path, const MemoryContent& content) {
    if (!torn || content.cached() == content.synced()) return content.synced();
    const auto kept = torn(path, content.first_difference(), content.cached().size());
    return kept ? content.after_sync().substr(0, *kept) : content.synced();
  });
}

void MemoryDisk::lose_power_at_random(Random& random) {
  MutexLock lock(state_->mutex);
  // With independent choices alone, the outcomes "all" and "none" would be too rare.
  const uint64_t quarters_kept = random.next() % 5;
  for (const NameChange& change : state_->unsynced_names)
    if (random.next() % 4 < quarters_kept) apply_name_change(change, state_->durable);
  state_->restart([&random](const std::string&, const MemoryContent& content) { return content.after_power_loss(random); });
}

void MemoryDisk::kill() {
  MutexLock lock(state_->mutex);
  state_->locks.clear();
  ++state_->life;
}

void MemoryDisk::set_open_files_max(int64_t files) { state_->open_files_max = files; }
int64_t MemoryDisk::open_files_max() const { return state_->open_files_max; }
int64_t MemoryDisk::open_files() const { return state_->open_files; }

void MemoryDisk::mount_elsewhere(const std::string& directory) {
  MutexLock lock(state_->mutex);
  state_->elsewhere = directory;
}

void MemoryDisk::set_free_bytes(const std::string& directory, int64_t bytes) {
  MutexLock lock(state_->mutex);
  state_->free_bytes[directory] = bytes;
}

void MemoryDisk::set_room(const std::string& directory, int64_t bytes, int64_t files) {
  MutexLock lock(state_->mutex);
  if (bytes < 0) return static_cast<void>(state_->capacities.erase(directory));
  const DiskSpace used = state_->less_usage(directory, {});
  state_->capacities[directory] = {bytes - used.free_bytes, 0, files - used.free_inodes, 0};
}

void MemoryDisk::set_wall_clock(std::function<int64_t()> now_ms) {
  MutexLock lock(state_->mutex);
  state_->now_ms = std::move(now_ms);
}

Result<std::shared_ptr<File>> MemoryDisk::open(const std::string& path, Open mode) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("open", path); !status) return status.error();
  auto found = state_->names.find(path);
  if (found == state_->names.end()) {
    if (mode == Open::read || mode == Open::read_write) return missing(path);
    if (state_->names.find(parent_directory(path)) == state_->names.end()) return missing(path);
    if (state_->lacks_inode(path)) return no_space(path);
    found = state_->names.emplace(path, std::make_shared<Node>()).first;
    found->second->modified_ms = state_->now();
    state_->note_name(path, found->second);
  }
  if (found->second->directory) return Error{ErrorCode::KAFKA_STORAGE_ERROR, path + ": is a directory"};
  if (mode == Open::create_empty) found->second->content.truncate(0);
  return std::shared_ptr<File>(std::make_shared<MemoryFile>(state_, path, found->second));
}

Result<bool> MemoryDisk::exists(const std::string& path) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("exists", path); !status) return status.error();
  return state_->names.find(path) != state_->names.end();
}

Result<bool> MemoryDisk::rename_if_present(const std::string& from, const std::string& to) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("rename", from, to); !status) return status.error();
  const auto found = state_->names.find(from);
  if (found == state_->names.end()) return false;
  const NodePtr node = found->second;
  state_->names.erase(found);
  state_->names[to] = node;
  state_->note_name(to, node);
  if (node->directory) move_below(state_->names, from, to);
  return true;
}

Status MemoryDisk::remove(const std::string& path) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("remove", path); !status) return status;
  if (const auto removed = state_->names.extract(path)) state_->note_name(path, removed.mapped(), /*is_removed=*/true);
  return {};
}

Status MemoryDisk::remove_tree(const std::string& path) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("remove_tree", path); !status) return status;
  if (const auto found = state_->names.find(path); found != state_->names.end())
    std::erase_if(state_->unsynced_names, [&](const NameChange& change) { return change.node == found->second || change.directory == found->second; });
  std::erase_if(state_->names, [&](const auto& entry) { return entry.first == path || is_below(entry.first, path); });
  std::erase_if(state_->durable, [&](const auto& entry) { return entry.first == path || is_below(entry.first, path); });
  return {};
}

Result<std::vector<DirectoryEntry>> MemoryDisk::list(const std::string& directory) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("list", directory); !status) return status.error();
  const auto found = state_->names.find(directory);
  if (found == state_->names.end()) return missing(directory);
  if (!found->second->directory) return Error{ErrorCode::KAFKA_STORAGE_ERROR, directory + ": not a directory"};
  std::vector<DirectoryEntry> entries;
  for (const auto& [path, node] : state_->names)
    if (is_below(path, directory) && path.find('/', directory.size() + 1) == std::string::npos)
      entries.push_back({path.substr(directory.size() + 1), node->directory, static_cast<int64_t>(node->content.cached().size()), node->modified_ms,
                         path == state_->elsewhere});
  return entries;
}

Status MemoryDisk::make_directories(const std::string& path) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("make_directories", path); !status) return status;
  if (state_->lacks_inode(path)) return no_space(path);
  for (std::string at = path; at != "/" && at != "."; at = parent_directory(at)) {
    NodePtr& node = state_->names[at];
    if (!node) {
      node = std::make_shared<Node>();
      node->directory = true;
      state_->note_name(at, node);
    }
  }
  return {};
}

Status MemoryDisk::sync_directory(const std::string& path) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("sync_directory", path); !status) return status;
  return state_->make_names_durable(path);
}

Status MemoryDisk::sync_all_after(const std::string& directory, const Changes& work) {
  std::vector<std::string> changed;
  if (auto status = work(changed); !status) return status;
  MutexLock lock(state_->mutex);
  if (state_->syncs_file_system) return state_->sync_all(directory);
  for (const std::string& path : changed) {
    const auto found = state_->names.find(path);
    if (found == state_->names.end()) return missing(path);
    if (auto status = state_->ask("sync", path); !status) return status;
    found->second->content.sync();
    if (auto status = found->second->directory ? state_->make_names_durable(path) : Status(); !status) return status;
  }
  return {};
}

void MemoryDisk::disable_file_system_sync() {
  MutexLock lock(state_->mutex);
  state_->syncs_file_system = false;
}

Result<std::unique_ptr<FileSystem>> MemoryDisk::open_file_system(const std::string& directory) {
  MutexLock lock(state_->mutex);
  if (!state_->syncs_file_system) return Error{ErrorCode::KAFKA_STORAGE_ERROR, "its file system cannot be synced as a whole"};
  return std::unique_ptr<FileSystem>(std::make_unique<MemoryFileSystem>(state_, directory));
}

Result<std::unique_ptr<DirectoryLock>> MemoryDisk::lock(const std::string& path) {
  MutexLock lock(state_->mutex);
  if (auto status = state_->ask("lock", path); !status) return status.error();
  if (state_->locks.count(path) != 0) return std::unique_ptr<DirectoryLock>();
  state_->locks[path] = state_->life;
  if (!state_->lacks_inode(path)) state_->names.try_emplace(path, std::make_shared<Node>());
  return std::unique_ptr<DirectoryLock>(std::make_unique<MemoryLock>(state_, path, state_->life));
}

Result<DiskSpace> MemoryDisk::space(const std::string& directory) {
  MutexLock lock(state_->mutex);
  if (const auto room = state_->room_for(directory)) return *room;
  const auto found = state_->free_bytes.find(directory);
  return DiskSpace{int64_t{1} << 41, found == state_->free_bytes.end() ? int64_t{1} << 40 : found->second};
}

}  // namespace quokka
