#include <gtest/gtest.h>

#include "host/virtual_ip.hpp"
#include "model/json_fields.hpp"
#include "node_files/yaml_edit.hpp"
#include "settings/yaml.hpp"

namespace matriarch::node_files {
namespace {

boost::json::object own_section_in(const std::string& yaml) {
  return model::object_at(settings::parse_yaml(yaml, "").value().value.as_object(), "matriarch");
}

TEST(OwnSection, IsAddedReplacedAndTakenOutWhateverStandsThere) {
  const boost::json::object section{{"hosts", boost::json::array{"a:6432", "b:6432"}}, {"password", "x: \"y\" #"}};
  for (const char* own : {"", "matriarch:\n  run_dir: /run/a  # mine\n", "matriarch:\n  pgbouncer:\n    hosts: [old]\n",
                          "matriarch:\n  pgbouncer:\n    hosts:\n    - old\n    username: u\n  run_dir: /run/a\n",
                          "matriarch: {run_dir: /run/a}\n"}) {
    const std::string yaml = std::string("name: n1  # stays\n") + own + "scope: main\n";
    const std::string added = with_own_section(yaml, "pgbouncer", section).value_or("");
    auto wanted = own_section_in(yaml);
    wanted["pgbouncer"] = section;
    ASSERT_NE(added.find("# stays"), std::string::npos) << own;
    EXPECT_EQ(own_section_in(added), wanted) << own;
    const std::string removed = with_own_section(added, "pgbouncer", {}).value_or("");
    wanted.erase("pgbouncer");
    ASSERT_FALSE(removed.empty()) << own;
    EXPECT_EQ(own_section_in(removed), wanted) << own;
  }
}

TEST(VirtualIp, NeedsAnAddressAndANetworkOfThisHost) {
  for (const char* wrong : {"", "db1", "10.0.0.300", "10.0.0.1/33", "10.0.0.1/", "127.0.0.9"})
    EXPECT_FALSE(host::place_virtual_ip(wrong)) << wrong;
  EXPECT_FALSE(host::place_virtual_ip("192.0.2.9/24", "no-such-card"));
  const boost::json::object named{{"address", "2001:db8::9/64"}, {"interface", "lo"}};
  EXPECT_EQ(host::place_virtual_ip("2001:db8::9/64", "lo"), named);
}

}  // namespace
}  // namespace matriarch::node_files
