#include "node_files/backup_repository.hpp"

#include <gmock/gmock.h>

namespace matriarch::node_files {
namespace {

boost::json::object first_setup() {
  const Repository repository{"s3://backups/first", {"repo1-s3-kms-key-id=ours", "repo1-retention-full=9"}};
  return repository_options(repository, {{"AWS_ACCESS_KEY_ID", "old"},
                                         {"AWS_SECRET_ACCESS_KEY", "old secret"},
                                         {"AWS_SESSION_TOKEN", "expired"},
                                         {"MATRIARCHCTL_BACKUP_PASSPHRASE", "phrase"}})
      .value();
}

boost::json::object second_setup(const std::string& place) {
  return repository_options({place, {}}, {{"AWS_ACCESS_KEY_ID", "new"}, {"AWS_SECRET_ACCESS_KEY", "new secret"}},
                            first_setup())
      .value();
}

TEST(SecondSetup, InTheSameBucketKeepsItsOptionsButNotItsCredentials) {
  const auto options = second_setup("s3://backups/second");
  EXPECT_EQ(options.at("repo1-path"), "/second");
  EXPECT_EQ(options.at("repo1-s3-kms-key-id"), "ours");
  EXPECT_EQ(options.at("repo1-s3-key"), "new");
  EXPECT_FALSE(options.contains("repo1-s3-token"));
}

TEST(SecondSetup, ElsewhereKeepsOnlyWhatIsNotOfThePlace) {
  for (const char* place : {"s3://other/first", "/mnt/backups"}) {
    const auto options = second_setup(place);
    EXPECT_FALSE(options.contains("repo1-s3-kms-key-id")) << place;
    EXPECT_EQ(options.at("repo1-cipher-pass"), "phrase") << place;
    EXPECT_EQ(options.at("repo1-retention-full"), "9") << place;
  }
}

}  // namespace
}  // namespace matriarch::node_files
