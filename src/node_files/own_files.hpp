// The files of a running node that its agent may change on the administrator's request. Every function here accesses
// the disk.
#pragma once

#include <map>
#include <string>

#include "node_files/certificates.hpp"
#include "settings/local.hpp"

namespace matriarch::node_files {

using FileTexts = std::map<std::string, std::string>;  // path -> content

// Where a key of the local configuration is set: a path, or a description such as "environment variable X".
std::string home_of(const settings::LocalSource& source, const settings::Loaded& loaded, const std::string& key);

// The error says why the agent may not write the file.
Result<std::string> read_own_file(const std::string& path);
// Also refuses a file that another program would regenerate, which would undo the change.
Result<std::string> read_own_configuration(const settings::LocalSource& source, const std::string& path);

// Writes durably, and keeps owner, mode and links. Returns the previous contents.
Result<FileTexts> rewrite(const FileTexts& files);

}  // namespace matriarch::node_files
