// How programs outside of a Pod find Kubernetes: the file of kubectl, ~/.kube/config.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "model/names.hpp"

namespace matriarch::settings {

// A PEM document: in a file of its own, or here, in base64.
struct PemSource {
  std::string file, data;
};

struct Kubeconfig {
  std::string server;  // "https://10.0.0.1:6443"
  bool verify = true;
  PemSource authority, certificate, key;
  std::string token, token_file, username, password;
};

// Of one context; an empty name stands for the current one. `directory`: what paths in the file are relative to.
model::Result<Kubeconfig> read_kubeconfig(std::string_view text, const std::string& context,
                                          const std::string& directory);

}  // namespace matriarch::settings
