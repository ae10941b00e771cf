// Reads kubectl's file ~/.kube/config, by which programs outside a Pod find Kubernetes.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "model/names.hpp"

namespace matriarch::settings {

// A PEM document, either in a separate file or inline in base64.
struct PemSource {
  std::string file, data;
};

struct Kubeconfig {
  std::string server;  // "https://10.0.0.1:6443"
  bool verify = true;
  PemSource authority, certificate, key;
  std::string token, token_file, username, password;
};

// Reads one context; an empty name means the current context. Paths in the file are relative to `directory`.
model::Result<Kubeconfig> read_kubeconfig(std::string_view text, const std::string& context,
                                          const std::string& directory);

}  // namespace matriarch::settings
