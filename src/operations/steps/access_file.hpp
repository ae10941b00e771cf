// The rules of a pg_hba.conf or pg_ident.conf, in a form that another cluster can use. Everything throws Failure.
#pragma once

#include <optional>

#include "operations/steps/node.hpp"

namespace matriarch::operations {

// How to read the files, which may be on another host.
struct FileReader {
  std::function<std::optional<std::string>(const fs::path& file)> read;  // nothing: it does not exist
  std::function<Words(const fs::path& directory)> files_in;              // their names
};
FileReader local_files();

// The file's text, with every `include` and "@file" expanded. pg_hba_file_rules is not enough: it does not distinguish
// "all" from all, and it changes the options.
std::string written_out(const FileReader& files, const fs::path& file);

// Without comments and empty lines.
Words rules_in(std::string_view text);

// Whether `text` has the lines that the dynamic configuration gives a primary. `key` is "pg_hba" or "pg_ident".
bool are_shared(const json::object& dynamic, const std::string& key, std::string_view text);

}  // namespace matriarch::operations
