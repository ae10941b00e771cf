// Trials of this host that take time, and leave nothing behind. They block.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "model/settings.hpp"

namespace matriarch::setup {

// Of up to 20 writes of a page within a second, on the disk where this directory is or would be made.
model::Result<std::chrono::duration<double, std::milli>, std::string> longest_fsync(const std::string& directory);

// Those that take no connection within two seconds, each with the reason.
std::map<std::string, std::string> closed_ports(const std::map<std::string, model::HostPort>& ports);

// Why, for this user. The device is not opened: that would arm it.
std::optional<std::string> watchdog_is_unusable(const model::WatchdogSettings& watchdog);
std::optional<std::string> data_directory_is_unusable(const std::string& directory);

}  // namespace matriarch::setup
