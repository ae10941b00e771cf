#include "settings/own_section.hpp"

#include <gmock/gmock.h>

namespace matriarch::settings {
namespace {

Complaints complaints_of_hash(const std::string& hash) {
  const boost::json::object user{{"role", "admin"}, {"password", hash}};
  model::Settings settings;
  settings.restapi.username = "nodes";
  Complaints complaints;
  read_own_section({{"matriarch", {{"users", {{"anna", user}}}}}}, settings, complaints);
  return complaints;
}

TEST(OwnSection, AHashWithAnyCharacterMissingIsNamed) {
  const std::string hash = "$scrypt$ln=14,r=8,p=5$" + std::string(22, 's') + "+/$" + std::string(44, '7');
  EXPECT_THAT(complaints_of_hash(hash), testing::IsEmpty());
  const auto names_it = testing::Contains(testing::Field(&Complaint::path, "matriarch.users.anna.password"));
  for (std::size_t at = 0; at < hash.size(); ++at) {
    EXPECT_THAT(complaints_of_hash(std::string(hash).erase(at, 1)), names_it) << at;
    EXPECT_THAT(complaints_of_hash(hash.substr(0, at)), names_it) << at;
  }
}

}  // namespace
}  // namespace matriarch::settings
