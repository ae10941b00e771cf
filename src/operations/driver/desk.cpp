#include "operations/driver/desk.hpp"

#include <boost/algorithm/string/replace.hpp>

#include "checks/operation.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "model/timestamp.hpp"
#include "operations/driver/requester.hpp"
#include "operations/machines/kinds.hpp"

namespace matriarch::operations {

namespace asio = boost::asio;
using namespace std::chrono_literals;

// The keys of all request bodies. keys_of() says which of them a request may have.
struct DeskBody {
  std::string kind, to, to_name, since, bin_dir, keep_back, member, type, backup;
  std::uint32_t timeline = 0;
  Words users, without;
  bool finish = false, dry_run = false, allow_plain_http = false, accept_loss = false, now = false;
  std::int64_t from_line = 0;
};
BOOST_DESCRIBE_STRUCT(DeskBody, (),
                      (kind, to, to_name, since, bin_dir, keep_back, member, type, backup, timeline, users, without,
                       finish, dry_run, allow_plain_http, accept_loss, now, from_line))

namespace {

struct BadRequest : Failure {
  using Failure::Failure;
};

void require(bool is_so, const std::string& otherwise) {
  if (!is_so) throw BadRequest(otherwise);
}

// The keys that a request may have besides "kind". `request` is the kind for a submission, and otherwise the route.
Words keys_of(const std::string& request) {
  static const std::map<std::string, Words> keys{
      {"restore", {"dry_run", "to", "to_name", "timeline", "backup", "member", "finish"}},
      {"upgrade-major", {"dry_run", "to", "bin_dir", "keep_back", "finish"}},
      {"upgrade-minor", {"dry_run", "to"}},
      {"rolling-restart", {"dry_run", "since"}},
      {"backup", {"dry_run", "type", "member"}},
      {"rotate-password", {"dry_run", "users", "without", "allow_plain_http"}},
      {kSiteMove, {"dry_run", "accept_loss"}},
      {"/follow", {"from_line"}},
      {"/cut", {}},
      {"/finish", {"without"}},
      {"/resume", {"without"}},
      {"/rollback", {"without", "accept_loss"}},
      {"/stop", {"now"}}};
  const auto found = keys.find(request);
  require(
      found != keys.end(),
      R"("kind" must be rolling-restart, upgrade-minor, upgrade-major, restore, backup, rotate-password or site move)");
  return found->second;
}

std::string_view type_of(const json::value& sample) {
  if (sample.is_bool()) return "true or false";
  if (sample.is_number()) return "an integer";
  return sample.is_array() ? "a list of strings" : "a string";
}

// Unknown keys are rejected: a misspelt one would silently drop an option of an operation that replaces data.
DeskBody read_body(const DeskRequest& request) {
  const std::string name = request.action == "submit" ? model::text_at(request.body, "kind") : "/" + request.action;
  const Words keys = keys_of(name);
  for (const auto& entry : request.body) {
    const std::string key(entry.key());
    require(key == "kind" || has(keys, key),
            fmt::format(R"(unknown key "{}" for {}, which accepts: {})", key, name, fmt::join(keys, ", ")));
    try {
      decode<DeskBody>({{key, entry.value()}});
    } catch (const Failure&) {
      throw BadRequest(fmt::format(R"("{}" must be {})", key, type_of(encode(DeskBody()).at(key))));
    }
  }
  return decode<DeskBody>(request.body);
}

Restore restore_in(const DeskBody& body, DriverServices& services) {
  Restore restore;
  const auto time = model::parse_timestamp(body.to);
  const auto lsn = model::parse_lsn(body.to);
  require(body.to_name.empty() ? time || lsn : body.to.empty() && body.to_name.size() < 64,
          R"(expected either "to" (a time such as 2030-05-29T14:32:00+02:00, or an LSN) or "to_name")");
  require(time <= services.clock().wall_now(), "the recovery target time is in the future");
  RecoveryTarget& target = restore.aim;
  if (time)
    target = {"time", model::format_timestamp(*time, {}, ' ')};
  else
    target = lsn ? RecoveryTarget{"lsn", model::format_lsn(*lsn)} : RecoveryTarget{"name", body.to_name};
  target.on_timeline = body.timeline;
  target.of_backup = body.backup;
  restore.member = body.member.empty() ? services.name() : body.member;
  return restore;
}

Operation::Kind kind_in(const DeskBody& body, DriverServices& services) {
  if (body.kind == "rolling-restart") {
    require(body.since.empty() || model::parse_timestamp(body.since),
            R"("since" must be a time such as 2030-05-29T14:32:00Z)");
    return RollingRestart{.since = body.since};
  }
  if (body.kind == "upgrade-minor") {
    require(version_number(body.to) != 0, R"("to" must be the new version, such as "15.7")");
    return RollingRestart{.to = body.to};
  }
  if (body.kind == "upgrade-major") {
    require(body.to.size() == 2 && model::parse_integer(body.to) >= 10,
            R"("to" must be a major version, such as "18")");
    require(body.bin_dir.empty() || body.bin_dir.starts_with('/'), R"("bin_dir" must be an absolute path)");
    return MajorUpgrade{{.to = body.to, .bin_dir = body.bin_dir, .keep_back = body.keep_back}};
  }
  if (body.kind == "backup") {
    require(body.type.empty() || body.type == "full" || body.type == "diff" || body.type == "incr",
            R"("type" must be "full", "diff" or "incr")");
    BackupRun backup;
    backup.type = body.type;
    backup.member = body.member;
    return backup;
  }
  if (body.kind == "rotate-password")
    return Rotation{
        .users = body.users, .without = body.without, .timeout_ms = 60'000, .allow_plain_http = body.allow_plain_http};
  if (body.kind == kSiteMove) return SiteMove{.may_lose_slots = body.accept_loss};
  return restore_in(body, services);
}

Word word_in(const std::string& action, const DeskBody& body) {
  if (action == "rollback")
    return {.what = Word::What::kRollback, .accepts_loss = body.accept_loss, .without = body.without};
  if (action == "cut") return {.what = Word::What::kCut};
  if (action == "stop") return {.what = Word::What::kStop, .ends_steps = body.now};
  return {.finishes = action == "finish" ? std::optional(true) : std::nullopt, .without = body.without};
}

Answer document(unsigned status, const Operation& operation, std::int64_t from_line = 0) {
  return {status, model::write_json(operation_document(operation, from_line), model::JsonSpacing::kSpaced)};
}

asio::awaitable<Answer> submit(std::shared_ptr<DriverServices> services, DeskRequest request, DeskBody body) {
  Operation operation = begun(Operation(kind_in(body, *services)), *services);
  const auto view = co_await services->read();
  if (!view) throw Failure(view.error().what);
  if (body.kind == "restore" && !body.member.empty()) require_host_of_restore(**view, body.member);
  operation.actor = request.actor;
  operation.finishes = body.finish;
  operation.is_dry_run = body.dry_run;
  Requester requester(services, lane_of(operation),
                      [](const std::string&) { throw Failure("a backup is in progress"); });
  co_await requester.submit(operation);
  co_return document(202, operation);
}

asio::awaitable<Answer> serve(std::shared_ptr<DriverServices> services, DeskRequest request) {
  const DeskBody body = read_body(request);
  if (request.action != "follow" && !request.why_files_are_closed.empty()) throw Failure(request.why_files_are_closed);
  if (request.action == "submit") co_return co_await submit(services, request, body);
  Requester requester(services, body.kind == "backup" ? Lane::kBackups : Lane::kCluster, [](const std::string&) {});
  auto operation = co_await requester.find();
  if (!operation) co_return Answer{404, "no operation is in progress or has ended recently"};
  if (request.action == "follow") {
    const model::Instant until = services->clock().now() + 10s;
    requester.goes_on = [&](const Operation& now) {
      return now.said <= body.from_line && services->clock().now() < until;
    };
    requester.notes_end = request.actor == operation->actor;  // a poll by a monitor does not mark the end as seen
    const Operation followed = co_await requester.follow();
    co_return document(200, followed, body.from_line);
  }
  if (operation->state == State::kEnded || lane_of(*operation) == Lane::kBackups)
    throw Failure(operation->name() + " accepts no further requests");
  if (!body.kind.empty() && body.kind != operation->name())
    throw Failure(operation->name() + " is in progress, not " + body.kind);
  const std::int64_t said = operation->said;
  const Word word = word_in(request.action, body);
  const Unwritten no_secrets;
  co_await requester.pass_on(word, no_secrets);
  const auto afterwards = co_await requester.find();
  co_return document(202, afterwards.value_or(*operation), said);
}

}  // namespace

std::string with_program(const std::string& text) {
  return boost::replace_all_copy(text, "{matriarch}", "matriarch");
}

json::object operation_document(const Operation& operation, std::int64_t from_line) {
  json::object shown = checks::to_json(checks::read_operation(write_record(operation)));
  json::array lines;
  for (const std::string& line : operation.lines_from(from_line)) lines.emplace_back(with_program(line));
  const auto or_null = [](const std::string& text) {
    return text.empty() ? json::value() : json::value(with_program(text));
  };
  shown.insert({{"id", operation.id},
                {"dry_run", operation.is_dry_run},
                {"lines", lines},
                {"next_line", operation.said},
                {"failure", or_null(operation.trouble.failure)},
                {"refusal", or_null(operation.rollback.refusal)}});
  return shown;
}

asio::awaitable<Answer> answer_at_desk(std::shared_ptr<DriverServices> services, DeskRequest request) {
  try {
    co_return co_await serve(std::move(services), std::move(request));
  } catch (const BadRequest& wrong) {
    co_return Answer{400, wrong.what()};
  } catch (const Failure& failure) {
    co_return Answer{409, with_program(failure.what())};
  }
}

}  // namespace matriarch::operations
