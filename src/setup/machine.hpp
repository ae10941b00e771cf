// What a new node finds on its host.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "setup/certificates.hpp"

namespace matriarch::setup {

// Of the programs in any directory.
Result<int> major_version_in(const std::string& bin_dir);

// By which other hosts may reach this one: those of the interface that leads to other networks first.
std::vector<std::string> own_addresses();
std::string host_name();
// That one, and the same with each domain that the kernel or the resolver knows it by.
std::vector<std::string> own_names();
bool resolves(const std::string& host);
// By that name or address other hosts reach this one, as far as can be told here.
bool is_this_host(const std::string& host);

// Somebody listens there, on any address of this host.
bool is_taken(std::uint16_t port);

// Runs a program and returns when it has ended; the error says how. Ctrl-C does not reach it.
Result<void> run(std::vector<std::string> words);
// What it prints. Neither the operator's language nor their PG* variables reach it.
Result<std::string> output_of(std::vector<std::string> words);

// Why the service could not keep data there. Changes nothing.
Result<void> check_data_directory(const std::string& path);
// For data that are still to come. A new disk, and what lies above it, often belongs to root.
// REQUIRES: the path is absolute.
Result<void> prepare_data_directory(const std::string& path);

// From now on it belongs to the service's user.
Result<void> give_to_service(const std::string& path);

// A file that everybody may read, with the directory it stands in.
Result<void> write_for_system(const std::string& path, const std::string& content);

// A file for the service's user alone, with the directory it stands in.
Result<void> write_for_service(const std::string& path, const std::string& content);

}  // namespace matriarch::setup
