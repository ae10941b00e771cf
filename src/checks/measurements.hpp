// What a host measures for `doctor`: its answer to POST /matriarch/doctor. rows/host.cpp judges it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/json_codec.hpp"

namespace matriarch::checks {

struct Measurement {
  std::optional<std::string> error = {};  // why the measurement failed
};
BOOST_DESCRIBE_STRUCT(Measurement, (), (error))

struct HostTrouble : Measurement {
  std::string trouble = {};  // follows the member's name
};
BOOST_DESCRIBE_STRUCT(HostTrouble, (Measurement), (trouble))

struct FsyncTime : Measurement {
  std::string directory = {};
  double longest_ms = 0;
};
BOOST_DESCRIBE_STRUCT(FsyncTime, (Measurement), (directory, longest_ms))

struct CertificateFile : Measurement {
  std::string file = {};
  std::optional<std::string> begins = {}, ends = {};  // nothing: it cannot be read
};
BOOST_DESCRIBE_STRUCT(CertificateFile, (Measurement), (file, begins, ends))

struct HbaLine : Measurement {
  std::string line = {}, type = {}, address = {}, method = {};
  std::string options = {};  // only "clientcert=": others may hold a secret
};
BOOST_DESCRIBE_STRUCT(HbaLine, (Measurement), (line, type, address, method, options))

struct WalKeeping : Measurement {
  bool archives = false, streams = false;
};
BOOST_DESCRIBE_STRUCT(WalKeeping, (Measurement), (archives, streams))

struct Leftover : Measurement {
  std::string path = {};
  std::uint64_t bytes = 0;
  bool is_partial = false;  // there were too many files to count
};
BOOST_DESCRIBE_STRUCT(Leftover, (Measurement), (path, bytes, is_partial))

struct KernelMemory : Measurement {
  std::string overcommit_memory = {};
};
BOOST_DESCRIBE_STRUCT(KernelMemory, (Measurement), (overcommit_memory))

struct KernelBoot : Measurement {
  std::string boot_id = {};
};
BOOST_DESCRIBE_STRUCT(KernelBoot, (Measurement), (boot_id))

// Nothing if the host did not take that measurement.
template <typename T>
using Measured = std::optional<std::vector<T>>;

template <typename T>
std::vector<T> failed_measurement(std::string why) {
  return {T{{std::move(why)}}};
}

struct Measurements {
  Measured<HostTrouble> start = {}, api = {}, watchdog = {}, ports = {};
  Measured<FsyncTime> fsync = {};
  Measured<CertificateFile> certificates = {};
  Measured<HostTrouble> parameters = {};
  Measured<Leftover> leftovers = {};
  Measured<KernelMemory> memory = {};
  Measured<KernelBoot> machine = {};
  Measured<HbaLine> hba = {};
  Measured<WalKeeping> backup = {};
  std::optional<boost::json::object> timing = {};  // before a node's first start: the timeouts that it would start with
};
BOOST_DESCRIBE_STRUCT(Measurements, (),
                      (start, api, watchdog, ports, fsync, certificates, parameters, leftovers, memory, machine, hba,
                       backup, timing))

}  // namespace matriarch::checks
