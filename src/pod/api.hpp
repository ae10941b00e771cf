// Blocking access to Kubernetes objects. Every function throws Failure.
#pragma once

#include <boost/asio/io_context.hpp>
#include <map>
#include <set>

#include "operations/steps/node.hpp"
#include "store/kubernetes/client.hpp"

namespace matriarch::pod {

namespace fs = std::filesystem;
namespace json = boost::json;
using model::Failure;
using model::failure_of;
using model::must;
using operations::Texts;
using operations::Words;

struct Secret {
  std::string name, version;
  Texts data;

  std::string operator[](const std::string& key) const { return data.contains(key) ? data.at(key) : ""; }
};

class Api {
 public:
  explicit Api(std::string name_space);

  // `kind` is a resource name such as "pods". Returns an empty object if there is none. The object is watched, and read
  // again only after it has changed.
  json::object find(const std::string& kind, const std::string& name);
  json::object get(const std::string& kind, const std::string& name);
  bool exists(const std::string& kind, const std::string& name);  // without a watch
  Secret secret(const std::string& name);

  // Writes the keys that `wanted` returns, unless they already have those values. After a conflicting write, `wanted`
  // is called again.
  Secret fill(const std::string& name, const std::function<Texts(const Secret&)>& wanted);
  void annotate(const std::string& pod, const std::string& key, const std::string& value);

  // Waits up to `limit`. Returns whether a watched object has changed during the wait or since the last call.
  bool await_change(model::Milliseconds limit);
  boost::asio::io_context& io() { return io_; }

 private:
  std::string path_of(const std::string& kind) const;
  json::object read(const std::string& path);
  bool patch(const std::string& path, const json::object& change);
  boost::asio::awaitable<void> watch(std::string kind, std::string name);

  std::string name_space_;
  std::map<std::string, json::object> known_;  // by path
  std::set<std::string> watched_;
  bool has_changed_ = false;
  boost::asio::io_context io_;
  std::shared_ptr<store::kubernetes::Client> client_;
};

}  // namespace matriarch::pod
