// The file of kubectl, as tools write it.
#include "settings/kubeconfig.hpp"

#include <gmock/gmock.h>

#include <string>

namespace matriarch::settings {
namespace {

using testing::HasSubstr;

constexpr std::string_view kFile = R"(
apiVersion: v1
kind: Config
preferences: {}
current-context: site
clusters:
- name: here
  cluster: {server: "https://10.0.0.1:6443/k8s", certificate-authority-data: Q0E=}
- cluster:
    insecure-skip-tls-verify: true
    server: https://other:6443
  name: other
contexts:
- {name: site, context: {cluster: here, user: operator, namespace: db}}
- {name: spare, context: {cluster: other, user: files}}
- {name: lost, context: {cluster: gone, user: operator}}
- {name: cloud, context: {cluster: here, user: cloud}}
users:
- name: operator
  user: {token: secret}
- name: files
  user: {client-certificate: pki/me.crt, client-key: /etc/pki/me.key, tokenFile: token}
- name: cloud
  user: {exec: {command: aws, args: [eks, get-token]}}
)";

std::string refusal(std::string_view text, const std::string& context) {
  const auto found = read_kubeconfig(text, context, "/home/me/.kube");
  return found ? "" : found.error();
}

TEST(Kubeconfig, TheCurrentContextUnlessOneIsNamed) {
  const auto found = read_kubeconfig(kFile, "", "/home/me/.kube");
  ASSERT_TRUE(found) << found.error();
  EXPECT_EQ(found->server, "https://10.0.0.1:6443/k8s");
  EXPECT_EQ(found->authority.data, "Q0E=");
  EXPECT_EQ(found->token, "secret");
  EXPECT_TRUE(found->verify);
}

TEST(Kubeconfig, PathsAreBesideTheFile) {
  const auto found = read_kubeconfig(kFile, "spare", "/home/me/.kube");
  ASSERT_TRUE(found) << found.error();
  EXPECT_EQ(found->certificate.file, "/home/me/.kube/pki/me.crt");
  EXPECT_EQ(found->key.file, "/etc/pki/me.key");
  EXPECT_EQ(found->token_file, "/home/me/.kube/token");
  EXPECT_FALSE(found->verify);
}

TEST(Kubeconfig, WhatIsMissingIsNamed) {
  EXPECT_THAT(refusal(kFile, "kind-kind"),
              HasSubstr("has no context kind-kind: set kubernetes.context to one of its contexts"));
  EXPECT_EQ(refusal(kFile, "lost"), "has no cluster gone");
  EXPECT_THAT(refusal(kFile, "cloud"),
              HasSubstr("uses an exec or auth-provider plugin for user cloud, which is not supported"));
  EXPECT_EQ(refusal("- a\n", ""), "is not a kubeconfig file");
  EXPECT_THAT(refusal("a: [", ""), HasSubstr("is not valid YAML"));
  EXPECT_THAT(refusal("kind: Config\nclusters:\n\t- name: a\n\t  cluster: {}\n", ""),
              testing::ContainsRegex("kubeconfig:3: .*tab"));
}

}  // namespace
}  // namespace matriarch::settings
