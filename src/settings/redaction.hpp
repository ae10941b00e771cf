// Removes secrets from a report that leaves the user's installation. They are found by their syntax, and by their value
// wherever it occurs.
#pragma once

#include <boost/json.hpp>
#include <set>
#include <string>
#include <string_view>

namespace matriarch::settings {

class Redaction {
 public:
  // Collects the secret values of a local or dynamic configuration.
  void learn(const boost::json::value& tree, const std::string& path = {});

  // Also removes what follows PASSWORD in YAML, and in SQL, which a server logs when a statement fails.
  std::string of_text(std::string text) const;
  // Applies of_text() to each string in the document.
  boost::json::value of_document(boost::json::value document) const;

 private:
  std::set<std::string> secrets_;
};

}  // namespace matriarch::settings
