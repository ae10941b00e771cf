// Whether the listed routers are still followed. Their followers ask every member for /cluster?router=NAME.
#pragma once

#include <boost/json/array.hpp>
#include <map>
#include <string>
#include <string_view>

#include "model/settings.hpp"

namespace matriarch::rest {

class Followers {
 public:
  // Anybody may say so: only listed names are kept.
  void heard(std::string_view router, const model::DynamicSettings& dynamic, model::Instant now);
  // The findings of the probe `router_not_followed`.
  boost::json::array probe(const model::DynamicSettings& dynamic, model::Instant now);

 private:
  void follow_list(const model::DynamicSettings& dynamic, model::Instant now);

  std::map<std::string, model::Instant, std::less<>> silent_since_;
};

}  // namespace matriarch::rest
