#include <gtest/gtest.h>

#include "store/layout/restore.hpp"

namespace matriarch::store::layout {
namespace {

// Everything but the system identifier tells by `side` where it came from.
Keys a_cluster(const std::string& side, int position, int claimed) {
  Keys keys{{"/service/x/initialize", "7001"}, {"/service/x/config", side}, {"/service/x/sync", side}};
  if (position != 0) keys["/service/x/status"] = R"({"optime":)" + std::to_string(position) + "}";
  if (claimed != 0) keys["/service/x/matriarch/timeline"] = std::to_string(claimed);
  return keys;
}

std::string side_of_sync(const Keys& snapshot, const Keys& present) {
  return keys_after_restore(snapshot, present).at("/service/x/sync");
}

TEST(LayoutRestore, TheConfigurationGoesBackAndWhatDescribesTheDataDoesNot) {
  Keys snapshot = a_cluster("file", 100, 2), present = a_cluster("store", 200, 3);
  snapshot["/service/x/failover"] = R"({"member":"n1"})";
  snapshot["/elsewhere"] = "file";
  present["/service/x/members/n1"] = "store";
  Keys expected = a_cluster("store", 200, 3);
  expected["/service/x/config"] = expected["/elsewhere"] = "file";
  EXPECT_EQ(keys_after_restore(snapshot, present), expected);
}

TEST(LayoutRestore, TheNewerSideSaysWhoMayLead) {
  const Keys file = a_cluster("file", 100, 2);
  EXPECT_EQ(side_of_sync(file, a_cluster("store", 100, 2)), "store") << "nothing was written since";
  EXPECT_EQ(side_of_sync(file, a_cluster("store", 90, 3)), "store") << "a failover lowered the position";
  EXPECT_EQ(side_of_sync(file, a_cluster("store", 200, 0)), "store") << "a new store under the same primary";
  EXPECT_EQ(side_of_sync(file, a_cluster("store", 90, 2)), "file") << "the store has gone back";
  EXPECT_EQ(side_of_sync(file, a_cluster("store", 110, 1)), "file") << "to before a failover";
  EXPECT_EQ(side_of_sync(file, a_cluster("store", 0, 0)), "file") << "a new store in which nobody has led";
}

TEST(LayoutRestore, AnotherClusterOrNoneIsReplacedWhole) {
  const Keys file = a_cluster("file", 100, 2);
  Keys other = a_cluster("store", 200, 3);
  other["/service/x/initialize"] = "7002";
  EXPECT_EQ(keys_after_restore(file, other), file);
  EXPECT_EQ(keys_after_restore(file, {}), file);
}

}  // namespace
}  // namespace matriarch::store::layout
