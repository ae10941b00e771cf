// Pure functions that make small changes to a user's YAML text and keep its comments, order and layout. They return a
// result only if it parses as the old document with exactly that change, and otherwise nothing (for example if other
// keys share an anchor).
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>

namespace matriarch::node_files {

// Paths are dotted, and their keys must exist.
std::optional<std::string> with_value(const std::string& yaml, const std::string& path,
                                      const boost::json::value& value);
std::optional<std::string> with_key_beside(const std::string& yaml, const std::string& path, const std::string& key,
                                           const std::string& value);
std::optional<std::string> with_section_beside(const std::string& yaml, const std::string& path, const std::string& key,
                                               const boost::json::object& section);
std::optional<std::string> without_key(const std::string& yaml, const std::string& path);
// Add or remove top-level keys of a block-style document, with everything below them.
std::optional<std::string> with_sections(const std::string& yaml, const boost::json::object& sections);
std::optional<std::string> without_section(const std::string& yaml, const std::string& name,
                                           const std::string& comment = {});
// Sets the mapping `matriarch.NAME`, or removes it if `section` is empty.
std::optional<std::string> with_own_section(const std::string& yaml, const std::string& name,
                                            const boost::json::object& section);
// Inserts `item` into a list before position `at`. Without an item, removes the element at that position.
std::optional<std::string> with_list_changed(const std::string& yaml, const std::string& path, std::size_t at,
                                             const std::optional<std::string>& item);

}  // namespace matriarch::node_files
