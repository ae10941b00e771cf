#include "system/watchdog_device.hpp"

#include <fcntl.h>
#include <linux/watchdog.h>
#include <sys/ioctl.h>

#include <cstdlib>
#include <cstring>
#include <memory>

#include "system/file.hpp"

namespace matriarch::system {
namespace {

// Any byte but 'V' keeps the device alive; writing, unlike the ioctl, works with every driver.
constexpr char kAlive = '1';
constexpr char kMagicClose = 'V';

}  // namespace

SystemResult<WatchdogDevice> WatchdogDevice::open(const std::string& path, Driver driver) {
  Fd fd(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!fd) return failed("open", path);
  return WatchdogDevice(std::move(fd), path, driver);
}

SystemResult<WatchdogDevice::Info> WatchdogDevice::info() const {
  if (driver_ == Driver::kTesting) return Info{.identity = "testing", .can_set_timeout = true, .has_magic_close = true};
  watchdog_info raw{};
  if (::ioctl(fd_.get(), WDIOC_GETSUPPORT, &raw) != 0) return failed("read the capabilities of", path_);
  const char* name = reinterpret_cast<const char*>(raw.identity);
  return Info{.identity = std::string(name, ::strnlen(name, sizeof raw.identity)),
              .can_set_timeout = (raw.options & WDIOF_SETTIMEOUT) != 0,
              .has_magic_close = (raw.options & WDIOF_MAGICCLOSE) != 0};
}

SystemResult<std::chrono::seconds> WatchdogDevice::set_timeout(std::chrono::seconds timeout) {
  if (driver_ == Driver::kTesting) {
    const std::string line = "Ctimeout=" + std::to_string(timeout.count()) + "\n";
    if (::write(fd_.get(), line.data(), line.size()) != static_cast<ssize_t>(line.size())) return failed("set the timeout of", path_);
    return told_ = timeout;
  }
  int seconds = static_cast<int>(timeout.count());
  if (::ioctl(fd_.get(), WDIOC_SETTIMEOUT, &seconds) != 0) return failed("set the timeout of", path_);
  return std::chrono::seconds(seconds);
}

SystemResult<std::chrono::seconds> WatchdogDevice::timeout() const {
  if (driver_ == Driver::kTesting) return told_;
  int seconds = 0;
  if (::ioctl(fd_.get(), WDIOC_GETTIMEOUT, &seconds) != 0) return failed("read the timeout of", path_);
  return std::chrono::seconds(seconds);
}

SystemResult<void> WatchdogDevice::keep_alive() {
  if (::write(fd_.get(), &kAlive, 1) != 1) return failed("send a keep-alive to", path_);
  return {};
}

SystemResult<void> WatchdogDevice::disarm() {
  if (::write(fd_.get(), &kMagicClose, 1) != 1) return failed("disarm", path_);
  fd_.reset();
  return {};
}

bool has_no_way_out(const std::string& device, const std::string& kernel_list) {
  const std::unique_ptr<char, decltype(&::free)> whole(::realpath(device.c_str(), nullptr), &::free);
  const std::string path = whole ? whole.get() : device;
  std::string name = path.substr(path.rfind('/') + 1);
  if (name == "watchdog") name = "watchdog0";  // its old name
  const auto answer = read_file(kernel_list + "/" + name + "/nowayout", 16);
  return answer && answer->starts_with('1');
}

}  // namespace matriarch::system
