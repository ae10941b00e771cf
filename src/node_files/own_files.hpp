// The files of a running node that its agent may change for an operator. Everything here touches the disk.
#pragma once

#include <map>
#include <string>

#include "node_files/certificates.hpp"
#include "settings/local.hpp"

namespace matriarch::node_files {

using FileTexts = std::map<std::string, std::string>;  // path -> content

// Where a key of the local configuration stands: a path, or words such as "environment variable X".
std::string home_of(const settings::LocalSource& source, const settings::Loaded& loaded, const std::string& key);

// The error says why it is not ours to write.
Result<std::string> read_own_file(const std::string& path);
// Also not ours: what another program would write anew, and undo the change.
Result<std::string> read_own_configuration(const settings::LocalSource& source, const std::string& path);

// Durable; owner, mode and links stay. Returns what the files held before.
Result<FileTexts> rewrite(const FileTexts& files);

}  // namespace matriarch::node_files
