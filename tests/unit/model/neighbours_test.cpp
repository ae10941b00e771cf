#include "model/json_fields.hpp"
#include "model/neighbours.hpp"

#include <gtest/gtest.h>

namespace matriarch::model {
namespace {

Member a_member(const char* version, boost::json::object data) { return {.version = version, .notes = decode<MemberNotes>(data)}; }

TEST(Neighbours, APatroniIsWhoTellsNoVersionOfOurs) {
  Cluster cluster;
  EXPECT_EQ(neighbours_in(cluster), Neighbours::kMatriarch);
  cluster.members.emplace(MemberName("n1"), a_member("4.1.4", {{"matriarch_version", "0.1.0"}}));
  cluster.members.emplace(MemberName("n2"), a_member("", {}));  // garbage
  EXPECT_EQ(neighbours_in(cluster), Neighbours::kMatriarch);
  cluster.members.emplace(MemberName("n3"), a_member("4.1.4", {}));
  EXPECT_EQ(neighbours_in(cluster), Neighbours::kPatroni);
}

}  // namespace
}  // namespace matriarch::model
