// Small changes to a YAML text that somebody else wrote: comments, order and layout stay. A result is returned only if
// it reads as the old document with just that change; else nothing (an anchor that others share, say). Pure.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>

namespace matriarch::node_files {

// Paths are dotted, and their keys must be there.
std::optional<std::string> with_value(const std::string& yaml, const std::string& path,
                                      const boost::json::value& value);
std::optional<std::string> with_key_beside(const std::string& yaml, const std::string& path, const std::string& key,
                                           const std::string& value);
std::optional<std::string> with_section_beside(const std::string& yaml, const std::string& path, const std::string& key,
                                               const boost::json::object& section);
std::optional<std::string> without_key(const std::string& yaml, const std::string& path);
// Keys at the top of a document in block style, with all below them.
std::optional<std::string> with_sections(const std::string& yaml, const boost::json::object& sections);
std::optional<std::string> without_section(const std::string& yaml, const std::string& name,
                                           const std::string& comment = {});
// The mapping `matriarch.NAME`; an empty one is taken out.
std::optional<std::string> with_own_section(const std::string& yaml, const std::string& name,
                                            const boost::json::object& section);
// Of a list: `item` is put before position `at`; without one, what stands there is taken out.
std::optional<std::string> with_list_changed(const std::string& yaml, const std::string& path, std::size_t at,
                                             const std::optional<std::string>& item);

}  // namespace matriarch::node_files
