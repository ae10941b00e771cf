// Takes secrets out of what leaves the site: by their look, and by their value wherever it stands.
#pragma once

#include <boost/json.hpp>
#include <set>
#include <string>
#include <string_view>

namespace matriarch::settings {

class Redaction {
 public:
  // The secret values of a local or dynamic configuration.
  void learn(const boost::json::value& tree, const std::string& path = {});

  // Also takes out what follows PASSWORD in SQL, which a server logs when a statement fails, or in YAML.
  std::string of_text(std::string text) const;
  // The same for each string in it.
  boost::json::value of_document(boost::json::value document) const;

 private:
  std::set<std::string> secrets_;
};

}  // namespace matriarch::settings
