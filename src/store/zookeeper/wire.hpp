// ZooKeeper's messages (jute): big-endian numbers, and length-prefixed texts. Pure; reading is tolerant, so that any
// bytes yield a value or nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/adapter.hpp"

namespace matriarch::store::zookeeper {

inline constexpr std::size_t kLargestFrame = 64u << 20;  // a list of children may be longer than any node
inline constexpr std::int32_t kAnyVersion = -1;

// Why a request was not carried out, as ZooKeeper numbers it. 0 is none.
enum class Code : std::int32_t {
  kDone = 0,
  kNotReached = -2,  // of a multi: an operation before it failed
  kNoNode = -101,
  kNoAuth = -102,
  kBadVersion = -103,
  kNodeExists = -110,
  kNotEmpty = -111,
  kSessionExpired = -112,
  kAuthFailed = -115,
  kSessionMoved = -118,
  kSaslRequired = -124,
  kQuotaExceeded = -125,
  kThrottled = -127,  // by the server that we talk to: its leader has not seen the request
};

struct Greeting {
  std::int32_t timeout_ms = 0;  // in an answer: 0 says that the session has ended
  std::int64_t session = 0;     // 0 asks for a new session
  std::string password = {};
};

struct AccessRule {
  std::int32_t permissions = 31;  // READ 1, WRITE 2, CREATE 4, DELETE 8, ADMIN 16
  std::string scheme = "world";
  std::string id = "anyone";
  bool operator==(const AccessRule&) const = default;
};
using AccessRules = std::vector<AccessRule>;

struct Stat {
  std::int64_t created = 0, modified = 0;  // zxids: one sequence for all changes of the store
  std::int32_t version = 0;                // of the value; begins again with a new node
  std::int64_t owner = 0;                  // the session with which it vanishes; 0: permanent
  bool operator==(const Stat&) const = default;
};

struct Node {
  std::string value;
  Stat stat;
  bool operator==(const Node&) const = default;
};

struct Request {
  std::int32_t operation = 0;
  std::string record = {};
  bool changes_something = false;
  std::string then_read = {};  // a node to read right after this request, on the same connection
};

struct Answer {
  std::int64_t zxid = 0;  // all changes up to this zxid had been applied
  Code code = Code::kDone;
  std::string record = {};
  // An earlier answer was lost: what was asked for may have been done then.
  bool was_repeated = false;
  Code read_code = Code::kDone;  // of what was read after it
  std::string read_record = {};
};

// ---- requests ------------------------------------------------------------------------------------------------------

std::string greeting(const Greeting& mine);
Request get_data(std::string_view path, bool watch = false);
Request exists(std::string_view path, bool watch);
Request get_children(std::string_view path, bool watch = false);
Request sync(std::string_view path);
Request log_in(std::string_view scheme, std::string_view credential);
Request sasl_step(std::string_view token);
Request ping();
Request close_session();

// Operations that happen together or not at all.
enum class Lifetime : std::int32_t { kPermanent = 0, kSession = 1, kSessionNumbered = 3 };
class Multi {
 public:
  Multi& create(std::string_view path, std::string_view value, const AccessRules& access, Lifetime lifetime);
  Multi& set(std::string_view path, std::string_view value, std::int32_t version = kAnyVersion);
  Multi& remove(std::string_view path, std::int32_t version = kAnyVersion);
  Multi& check(std::string_view path, std::int32_t version = kAnyVersion);
  Request request() const;

 private:
  void begin(std::int32_t operation);
  std::string record_;
};

// ---- answers -------------------------------------------------------------------------------------------------------

std::optional<Greeting> greeting_in(std::string_view frame);

struct Frame {
  std::int32_t number = 0;  // of the request; negative: see below
  Answer answer;
};
inline constexpr std::int32_t kEvent = -1, kPing = -2, kAuth = -4;
std::optional<Frame> frame_in(std::string_view bytes);

// The path that a watch event is about; empty for an event about the session.
std::string event_in(std::string_view record);
std::optional<std::string> sasl_token_in(std::string_view record);
std::optional<Node> node_in(std::string_view record);
std::optional<std::vector<std::string>> children_in(std::string_view record);

struct Outcome {
  Code code = Code::kDone;        // of the first operation that failed
  std::size_t failed = 0;         // which one that is
  std::string created = {};       // path of the last node that was created, with its number
  std::optional<Stat> stat = {};  // as the last set() left its node
};
std::optional<Outcome> outcome_in(std::string_view record);

// The error that a code stands for. `doing` begins its text.
StoreError error_of(Code code, std::string_view doing);

// The number behind a name that was created with one: "turn-0000000041" -> 41.
std::optional<std::int64_t> number_of(std::string_view path);
std::string numbered(std::string_view path, std::int64_t number);

}  // namespace matriarch::store::zookeeper
