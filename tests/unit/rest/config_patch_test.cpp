#include "rest/config_patch.hpp"

#include <gtest/gtest.h>

#include <ctime>

#include "model/json_merge.hpp"

namespace matriarch::rest {
namespace {

boost::json::object numbered_parameters(const std::string& prefix, int count, const boost::json::value& value) {
  boost::json::object parameters;
  for (int i = 0; i < count; ++i) parameters[prefix + std::to_string(i)] = value;
  return {{"postgresql", {{"parameters", std::move(parameters)}}}};
}

std::clock_t work_to_remove(int count) {
  auto document = numbered_parameters("app.p", count, "v");
  const auto began = std::clock();
  model::merge_patch(document, normalised_patch(numbered_parameters("App.P", count, nullptr), document));
  const auto work = std::clock() - began;
  EXPECT_EQ(document, numbered_parameters("", 0, nullptr));
  return work;
}

TEST(ConfigPatch, TwentyTimesTheParametersAreNotFourHundredTimesTheWork) {
  EXPECT_LT(work_to_remove(40'000), 120 * work_to_remove(2'000));
}

}  // namespace
}  // namespace matriarch::rest
