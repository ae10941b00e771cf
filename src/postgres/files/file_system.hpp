// One check of a file system that the server writes to: disk space, inodes and errors. It hangs if the disk does.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "model/server_load.hpp"
#include "model/trouble.hpp"

namespace matriarch::postgres {

// With less space a server cannot write for long: a promotion alone takes a new WAL file.
inline constexpr std::uint64_t kLeastFreeBytes = 32 << 20;

struct FileSystemLook {
  model::Troubles troubles = {};
  int used = 0;  // percent, of space or inodes
  std::vector<model::DiskRoom> disks = {};
  void add(const FileSystemLook& other);
};

enum class Holds { kData, kWal, kTablespace, kSharedMemory };
FileSystemLook look_at_file_system(const std::string& directory, Holds holds);

// Whether a file that the agent must replace in a failover can be replaced. On a full disk, the member is impaired if
// the file has a spare (spare_files.hpp), and unfit if it has none.
model::Troubles look_at_config_file(const std::string& file);

// Runs `write`, which replaces a file, after freeing the inodes of the probe files in the data and WAL directories.
void with_spare_inodes(const std::string& data_directory, const std::function<void()>& write);

bool are_on_two_devices(const std::string& one, const std::string& other);

// The files in /dev/shm through which a server's processes share memory. Something may remove them, as systemd's
// RemoveIPC does. From PostgreSQL 15 on, no session can begin after that.
class SharedMemoryWatch {
 public:
  FileSystemLook look(pid_t postmaster, bool sessions_need_it);

 private:
  std::string file_;  // the one that the postmaster has mapped; empty: none is known
  bool was_missing_ = false;
};

}  // namespace matriarch::postgres
