// This Pod: its names, its files and its siblings. Everything throws Failure.
#pragma once

#include "node/configuration/configuration.hpp"
#include "pod/api.hpp"
#include "pod/values.hpp"

namespace matriarch::pod {

// Below kHome.
inline constexpr const char *kNodeDirectory = "node", *kNodeFile = "node/1-node.yml",
                            *kPasswordsFile = "node/2-passwords.yml";

class Pod {
 public:
  Pod();

  const settings::Environment environment;
  const std::string release, name, name_space;
  Api api;

  Values values();
  std::string name_of(int ordinal) const { return fmt::format("{}-{}", release, ordinal); }
  int replicas();
  // Whether `member` is a Pod of this release that the StatefulSet does not want any more.
  bool is_surplus(const std::string& member);
  // The other Pods that are wanted and ready.
  std::vector<json::object> ready_siblings();
  // What the cluster has noted in the Secret RELEASE-authority, which outlives the release and all volumes.
  std::string noted(const std::string& key) { return api.secret(release + "-authority")[key]; }
  void note(const std::string& key, const std::string& value);

  // A linearizable read.
  std::shared_ptr<const model::Cluster> cluster();
  // Runs a matriarch command with these changes to the environment.
  static void command(Words words, Words variables = {});
};

inline fs::path own_file(const std::string& name) {
  return fs::path(kHome) / name;
}
// Empty if the file does not exist.
std::string read_own(const std::string& name);
// Returns whether the content changed. An unchanged file is not written, so that a full volume does not keep a Pod from
// starting.
bool write_own(const std::string& name, const std::string& content);

// Reads the settings from the node's current files.
model::Settings own_settings();
operations::Login own_login(const model::Settings& settings);

std::string label_of(const json::object& pod, std::string_view label);

void say(const std::string& text);

}  // namespace matriarch::pod
