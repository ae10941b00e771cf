// Kubernetes objects as the API delivers them, reduced to what the cluster's state needs. Pure; reading is tolerant, so
// that any answer yields a value.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace matriarch::store::kubernetes {

inline constexpr std::size_t kLargestAnswer = 64u << 20;  // for a list: other objects may have the same labels
inline constexpr std::size_t kLargestEvent = 8u << 20;    // one object has 1.5 MiB at most

using Texts = std::map<std::string, std::string, std::less<>>;

// The two kinds of object that are watched: Pods, and the ConfigMaps or Endpoints that hold the other records.
enum class Kind { kPods, kObjects };

// Versions and annotations are texts. The decimal number in one; 0 for anything else.
std::int64_t number_in(std::string_view text);

struct Object {
  std::string name;
  std::int64_t version = 0;  // resourceVersion
  Texts labels = {}, annotations = {};
  // Of a Pod.
  std::string uid = {}, ip = {}, node = {};

  // Null where there is none.
  const std::string* annotation(std::string_view which) const;
  bool operator==(const Object&) const = default;
};

// Nothing when it has no name or no version.
std::optional<Object> object_in(const boost::json::value& document);
std::optional<Object> object_in(std::string_view body);

struct List {
  std::vector<Object> items;
  std::int64_t version = 0;  // where a watch begins
};
std::optional<List> list_in(std::string_view body);

struct WatchEvent {
  enum class Kind {
    kChanged,  // created or modified
    kDeleted,
    kBookmark,  // only a version, up to which everything was delivered
    kGone,      // the watch cannot continue from where it began: 410
    kBroken,    // another error, or something that is not an event
  };
  Kind kind = Kind::kBroken;
  Object object = {};
  std::string error = {};
};
WatchEvent event_in(const boost::json::value& document);

// Splits the pieces of a watch into events. feed() returns false for a piece that is not JSON; after a false the reader
// is unusable.
class EventReader {
 public:
  using Take = std::function<bool(const WatchEvent&)>;  // false: no more
  bool feed(std::string_view piece, const Take& take);

 private:
  boost::json::stream_parser parser_{{}, {.max_depth = 64}};
  std::size_t size_ = 0;  // of the document under way
};

// The message of the Status object in an error response, such as "configmaps "x" is forbidden: ..."; otherwise the
// beginning of the body.
std::string message_in(std::string_view body);

}  // namespace matriarch::store::kubernetes
