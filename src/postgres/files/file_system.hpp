// One look at a file system that the server writes to: room, inodes and errors. It hangs if the disk does.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "model/server_load.hpp"
#include "model/trouble.hpp"

namespace matriarch::postgres {

// With less room a server does not write for long: a promotion alone takes a new file of WAL.
inline constexpr std::uint64_t kLeastFreeBytes = 32 << 20;

struct FileSystemLook {
  model::Troubles troubles = {};
  int used = 0;  // percent, of room or inodes
  std::vector<model::DiskRoom> disks = {};
  void add(const FileSystemLook& other);
};

enum class Holds { kData, kWal, kTablespace, kSharedMemory };
FileSystemLook look_at_file_system(const std::string& directory, Holds holds);

// Whether a file that the agent must replace in a failover can be replaced. On a full disk its spare (spare_files.hpp)
// leaves the member impaired, and without one it is unfit.
model::Troubles look_at_config_file(const std::string& file);

// Runs `write`, which replaces a file, with the inodes that the looks at data and WAL hold in reserve.
void with_spare_inodes(const std::string& data_directory, const std::function<void()>& write);

bool are_on_two_devices(const std::string& one, const std::string& other);

// The files in /dev/shm by which a server's processes share memory. Somebody may remove them, as systemd's RemoveIPC
// does; from PostgreSQL 15 on no session begins then.
class SharedMemoryWatch {
 public:
  FileSystemLook look(pid_t postmaster, bool sessions_need_it);

 private:
  std::string file_;  // the one that the postmaster has mapped; empty: none is known
  bool was_missing_ = false;
};

}  // namespace matriarch::postgres
