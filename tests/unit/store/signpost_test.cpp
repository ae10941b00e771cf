// A node that leads tells Kubernetes so, whatever the lost primary's Pod still says.
#include "store/kubernetes/signpost.hpp"

#include <gmock/gmock.h>

#include "model/json_text.hpp"
#include "net/http_server.hpp"
#include "unit/net/a_loop.hpp"

namespace matriarch::store::kubernetes {
namespace {

using namespace std::chrono_literals;
namespace json = boost::json;

// Pods with labels, and Endpoints, as the API keeps them; every change is a new version.
class SignpostTest : public testing::Test {
 protected:
  using Answered = std::optional<net::HttpResponse>;

  SignpostTest() { net::must(server_.listen(net::ListenTcp{.address = "127.0.0.1"})); }

  static Answered say(unsigned status, const json::value& body) {
    return net::HttpResponse{.status = status, .headers = {}, .body = model::write_json(body)};
  }
  json::value object(const std::string& name) {
    json::object labels{{"cluster-name", "demo"}};
    for (const auto& [key, value] : pods_[name]) labels[key] = value;
    return {{"metadata", {{"name", name}, {"resourceVersion", std::to_string(version_)}, {"labels", labels}}},
            {"status", {{"podIP", "10.0.0.1"}}}};
  }

  boost::asio::awaitable<Answered> serve(net::HttpRequest request) {
    ++requests_;
    if (is_away_) co_return net::HttpResponse{.status = 503, .headers = {}, .body = "{}"};
    const auto name = request.target.substr(request.target.rfind('/') + 1);
    const bool is_endpoints = request.target.contains("/endpoints");
    if (request.method == "GET" && is_endpoints) co_return say(404, json::object{});
    if (is_endpoints) {
      led_to_ = request.body;
      co_return say(201, object("demo"));
    }
    if (request.method == "PATCH") {
      const auto body = model::read_json(request.body)->as_object();
      for (const auto& [key, value] : body.at("metadata").at("labels").as_object()) {
        if (value.is_null())
          pods_[name].erase(std::string(key));
        else
          pods_[name][std::string(key)] = std::string(value.as_string());
      }
      ++version_;
    }
    co_return say(200, object(name));
  }

  std::shared_ptr<Signpost> a_signpost(bool use_endpoints = false) {
    ClientSettings settings{.servers = {{.host = "127.0.0.1", .port = server_.port()}}};
    Place place{.scope = "demo", .member = "pg1", .use_endpoints = use_endpoints};
    return std::make_shared<Signpost>(
        loop_.executor(), std::move(settings), std::move(place), [this] { return holds_lease_; },
        [this](std::string text) { told_.push_back(std::move(text)); });
  }
  static model::Cluster a_cluster(const std::string& leader) {
    model::Cluster cluster;
    for (const char* name : {"pg1", "pg2"}) {
      model::Member member;
      member.name = model::MemberName(name);
      member.state = "running";
      member.role = name == leader ? "primary" : "replica";
      cluster.members.emplace(member.name, member);
    }
    cluster.leader = model::LeaderKey{.name = model::MemberName(leader)};
    return cluster;
  }
  bool says(const std::string& pod, const std::string& role) { return pods_[pod] == Texts{{"role", role}}; }

  net::ALoop loop_;
  std::map<std::string, Texts> pods_{{"pg1", {{"role", "replica"}}}, {"pg2", {{"role", "primary"}}}};
  std::string led_to_;
  int version_ = 5, requests_ = 0;
  bool is_away_ = false, holds_lease_ = true;
  std::vector<std::string> told_;
  net::HttpServer server_{loop_.executor(), [this](auto request, auto, auto&) { return serve(std::move(request)); }};
};

TEST_F(SignpostTest, WhoLeadsTakesTheRoleFromTheLostPrimary) {
  const auto signpost = a_signpost();
  signpost->follow(a_cluster("pg1"));
  loop_.run_until([&] { return says("pg1", "primary") && pods_["pg2"].empty(); });
  signpost->follow(a_cluster("pg2"));
  loop_.run_until([&] { return says("pg1", "replica"); });
  EXPECT_TRUE(pods_["pg2"].empty());  // it says so itself
}

TEST_F(SignpostTest, WhoseLeaseIsOverSaysNothingOfOthers) {
  holds_lease_ = false;
  pods_["pg1"] = {};
  const auto signpost = a_signpost();
  signpost->follow(a_cluster("pg1"));
  loop_.run_until([&] { return requests_ >= 1; });
  EXPECT_TRUE(says("pg2", "primary"));
}

TEST_F(SignpostTest, EndpointsLeadToThePrimary) {
  const auto signpost = a_signpost(true);
  signpost->follow(a_cluster("pg1"));
  loop_.run_until([&] { return !led_to_.empty(); });
  EXPECT_THAT(led_to_, testing::HasSubstr(R"("ip":"10.0.0.1")"));
}

TEST_F(SignpostTest, WhatWasMissedIsMadeUpFor) {
  is_away_ = true;
  const auto signpost = a_signpost();
  signpost->follow(a_cluster("pg1"));
  loop_.run_until([&] { return !told_.empty(); });
  is_away_ = false;
  loop_.run_until([&] { return says("pg1", "primary") && pods_["pg2"].empty(); });
  signpost->follow(a_cluster("pg1"));
  loop_.run_until([&] { return told_.size() == 2; });
  EXPECT_THAT(told_[0], testing::HasSubstr("the cluster keeps running"));
  EXPECT_EQ(told_[1], "the Pods' role labels are up to date again");
}

}  // namespace
}  // namespace matriarch::store::kubernetes
