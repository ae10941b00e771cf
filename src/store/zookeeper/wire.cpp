#include "store/zookeeper/wire.hpp"

#include <fmt/format.h>

#include <charconv>
#include <limits>

namespace matriarch::store::zookeeper {
namespace {

enum Operation : std::int32_t {
  kCreate = 1,
  kDelete = 2,
  kExists = 3,
  kGetData = 4,
  kSetData = 5,
  kGetChildren = 8,
  kSync = 9,
  kPingServer = 11,
  kCheck = 13,
  kMulti = 14,
  kLogIn = 100,
  kSasl = 102,
  kCloseSession = -11,
  kError = -1,
};

class Writer {
 public:
  Writer& number(std::int32_t value) { return digits(static_cast<std::uint32_t>(value), 4); }
  Writer& long_number(std::int64_t value) { return digits(static_cast<std::uint64_t>(value), 8); }
  Writer& flag(bool value) { return digits(value ? 1 : 0, 1); }
  Writer& text(std::string_view value) {
    number(static_cast<std::int32_t>(value.size()));
    bytes_ += value;
    return *this;
  }
  std::string take() { return std::move(bytes_); }

 private:
  Writer& digits(std::uint64_t value, int size) {
    for (int shift = (size - 1) * 8; shift >= 0; shift -= 8) bytes_ += static_cast<char>((value >> shift) & 0xff);
    return *this;
  }
  std::string bytes_;
};

// Past the end everything is zero, and is_good() false.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  std::int32_t number() { return static_cast<std::int32_t>(digits(4)); }
  std::int64_t long_number() { return static_cast<std::int64_t>(digits(8)); }
  bool flag() { return digits(1) != 0; }
  std::string_view text() {
    const std::int32_t size = number();
    return size <= 0 ? std::string_view() : take(static_cast<std::size_t>(size));  // -1: there is none
  }
  Stat stat() {
    Stat stat{.created = long_number(), .modified = long_number()};
    long_number(), long_number();  // times of day
    stat.version = number();
    number(), number();  // versions of the children and of the access rules
    stat.owner = long_number();
    number(), number(), long_number();  // sizes, and the last change of the children
    return stat;
  }
  bool is_good() const { return is_good_; }
  std::string_view rest() const { return rest_; }

 private:
  std::string_view take(std::size_t size) {
    if (size > rest_.size()) {
      is_good_ = false;
      rest_ = {};
      return {};
    }
    const auto taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  std::uint64_t digits(std::size_t size) {
    std::uint64_t value = 0;
    for (const char byte : take(size)) value = value << 8 | static_cast<unsigned char>(byte);
    return value;
  }
  std::string_view rest_;
  bool is_good_ = true;
};

Request about_path(std::int32_t operation, std::string_view path, bool watch) {
  return {.operation = operation, .record = Writer().text(path).flag(watch).take()};
}

}  // namespace

// ---- requests ------------------------------------------------------------------------------------------------------

std::string greeting(const Greeting& mine) {
  const std::string no_password(16, '\0');
  return Writer()
      .number(0)
      .long_number(0)  // the newest zxid seen: any server will do, because we sync with it ourselves
      .number(mine.timeout_ms)
      .long_number(mine.session)
      .text(mine.password.empty() ? no_password : mine.password)
      .flag(false)  // a server that lost its quorum will not do
      .take();
}

Request get_data(std::string_view path, bool watch) {
  return about_path(kGetData, path, watch);
}
Request exists(std::string_view path, bool watch) {
  return about_path(kExists, path, watch);
}
Request get_children(std::string_view path, bool watch) {
  return about_path(kGetChildren, path, watch);
}
Request sync(std::string_view path) {
  return {.operation = kSync, .record = Writer().text(path).take()};
}
Request log_in(std::string_view scheme, std::string_view credential) {
  return {.operation = kLogIn, .record = Writer().number(0).text(scheme).text(credential).take()};
}
Request sasl_step(std::string_view token) {
  return {.operation = kSasl, .record = Writer().text(token).take()};
}
Request ping() {
  return {.operation = kPingServer};
}
Request close_session() {
  return {.operation = kCloseSession, .changes_something = true};
}

void Multi::begin(std::int32_t operation) {
  record_ += Writer().number(operation).flag(false).number(-1).take();
}

Multi& Multi::create(std::string_view path, std::string_view value, const AccessRules& access, Lifetime lifetime) {
  begin(kCreate);
  Writer writer;
  writer.text(path).text(value).number(static_cast<std::int32_t>(access.size()));
  for (const auto& rule : access) writer.number(rule.permissions).text(rule.scheme).text(rule.id);
  record_ += writer.number(static_cast<std::int32_t>(lifetime)).take();
  return *this;
}

Multi& Multi::set(std::string_view path, std::string_view value, std::int32_t version) {
  begin(kSetData);
  record_ += Writer().text(path).text(value).number(version).take();
  return *this;
}

Multi& Multi::remove(std::string_view path, std::int32_t version) {
  begin(kDelete);
  record_ += Writer().text(path).number(version).take();
  return *this;
}

Multi& Multi::check(std::string_view path, std::int32_t version) {
  begin(kCheck);
  record_ += Writer().text(path).number(version).take();
  return *this;
}

Request Multi::request() const {
  return {.operation = kMulti,
          .record = record_ + Writer().number(-1).flag(true).number(-1).take(),
          .changes_something = true};
}

// ---- answers -------------------------------------------------------------------------------------------------------

std::optional<Greeting> greeting_in(std::string_view frame) {
  Reader reader(frame);
  reader.number();
  Greeting theirs{.timeout_ms = reader.number(), .session = reader.long_number()};
  theirs.password = reader.text();
  if (!reader.is_good()) return std::nullopt;
  return theirs;
}

std::optional<Frame> frame_in(std::string_view bytes) {
  Reader reader(bytes);
  Frame frame{.number = reader.number()};
  frame.answer.zxid = reader.long_number();
  frame.answer.code = static_cast<Code>(reader.number());
  if (!reader.is_good()) return std::nullopt;
  frame.answer.record = reader.rest();
  return frame;
}

std::string event_in(std::string_view record) {
  Reader reader(record);
  const std::int32_t type = reader.number();
  reader.number();
  return type < 0 ? std::string() : std::string(reader.text());
}

std::optional<std::string> sasl_token_in(std::string_view record) {
  Reader reader(record);
  std::string token(reader.text());
  if (!reader.is_good()) return std::nullopt;
  return token;
}

std::optional<Node> node_in(std::string_view record) {
  Reader reader(record);
  Node node{.value = std::string(reader.text()), .stat = reader.stat()};
  if (!reader.is_good()) return std::nullopt;
  return node;
}

std::optional<std::vector<std::string>> children_in(std::string_view record) {
  Reader reader(record);
  std::vector<std::string> names;
  for (std::int32_t left = reader.number(); left > 0 && reader.is_good(); --left) names.emplace_back(reader.text());
  if (!reader.is_good()) return std::nullopt;
  return names;
}

std::optional<Outcome> outcome_in(std::string_view record) {
  Reader reader(record);
  Outcome outcome;
  for (std::size_t which = 0; reader.is_good(); ++which) {
    const std::int32_t operation = reader.number();
    const bool is_end = reader.flag();
    reader.number();
    if (is_end && reader.is_good()) return outcome;
    if (operation == kCreate) outcome.created = reader.text();
    if (operation == kSetData) outcome.stat = reader.stat();
    if (operation != kError) continue;
    const Code code{reader.number()};
    if (outcome.code != Code::kDone || code == Code::kDone || code == Code::kNotReached) continue;
    outcome.code = code;
    outcome.failed = which;
  }
  return std::nullopt;
}

StoreError error_of(Code code, std::string_view doing) {
  const auto error = [&](StoreFailure failure, std::string_view why) {
    return StoreError{failure, fmt::format("{}: {}", doing, why)};
  };
  switch (code) {
    case Code::kSessionExpired:
      return error(StoreFailure::kLost, "the session has ended");
    case Code::kNoAuth:
      return error(StoreFailure::kRejected, "ZooKeeper's ACLs deny access");
    case Code::kAuthFailed:
      return error(StoreFailure::kRejected, "ZooKeeper rejected the credentials in auth_data");
    case Code::kSaslRequired:
      return error(StoreFailure::kRejected,
                   "ZooKeeper requires SASL authentication: check auth_data (sasl: USER:PASSWORD)");
    case Code::kQuotaExceeded:
      return error(StoreFailure::kRejected, "ZooKeeper's quota is exceeded");
    case Code::kThrottled:
      return error(StoreFailure::kUnreachable, "ZooKeeper is overloaded and throttles requests");
    case Code::kSessionMoved:
      return error(StoreFailure::kUnreachable, "the session has moved to another connection");
    case Code::kNoNode:
      return error(StoreFailure::kConflict, "the znode does not exist");
    case Code::kBadVersion:
      return error(StoreFailure::kConflict, "the znode has a different version");
    case Code::kNodeExists:
      return error(StoreFailure::kConflict, "the znode already exists");
    case Code::kNotEmpty:
      return error(StoreFailure::kConflict, "the znode has children");
    case Code::kDone:
    case Code::kNotReached:
      break;
  }
  return error(StoreFailure::kRejected, fmt::format("ZooKeeper error {}", static_cast<std::int32_t>(code)));
}

std::optional<std::int64_t> number_of(std::string_view path) {
  const auto digits = path.substr(path.find_last_not_of("0123456789") + 1);
  std::int64_t number = 0;
  const auto [end, failed] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (digits.empty() || failed != std::errc()) return std::nullopt;
  return number;
}

std::string numbered(std::string_view path, std::int64_t number) {
  return fmt::format("{}{:010}", path, number);
}

}  // namespace matriarch::store::zookeeper
