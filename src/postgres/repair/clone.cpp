#include "postgres/repair/clone.hpp"

#include <array>

#include <boost/system/system_error.hpp>
#include <fmt/format.h>

#include "postgres/configuration/configure.hpp"
#include "postgres/files/server_files.hpp"
#include "postgres/files/side_directory.hpp"
#include "postgres/files/local_files.hpp"
#include "postgres/files/tablespaces.hpp"
#include "postgres/formats/own_timelines.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/tool_options.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/repair/handed_conninfo.hpp"
#include "postgres/repair/source_server.hpp"
#include "postgres/repair/transfer.hpp"
#include "postgres/slots/slot_copies.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

using Progress = std::function<void(std::string)>;
constexpr model::Milliseconds kBetweenAttempts(5000);
constexpr model::Milliseconds kSourceAnswersWithin(30'000);

// Before each attempt, for old data may have to go before the copy begins. A failure: the source does not answer. `impossible`: it is a leader
// that is not promoted yet. That may be an older copy, which waits to hear from the data here that it is.
asio::awaitable<Outcome> may_replace_data(Site& site, const ports::Source& source) {
  if (site.directory.state != model::DataDirectory::kPresent || source.conn_url.empty()) co_return Outcome();
  const auto recovers = co_await is_in_recovery(site, source, deadline_in(kSourceAnswersWithin));
  if (!recovers) co_return failure(fmt::format("keeping the existing data, because {} does not respond: {}", source.name, recovers.error()));
  if (*recovers && source.is_leader && !source.remote && !site.settings->dynamic.standby_cluster) {
    co_return impossible(fmt::format("keeping the existing data until the leader {} has been promoted", source.name));
  }
  co_return Outcome();
}

std::string stays_for(const ports::Source& source, const std::string& why) {
  return fmt::format("keeping the existing data, because of a problem with {}: {}", source.name, why);
}

// ---- pg_basebackup -------------------------------------------------------------------------------------------------

constexpr std::string_view kWalOption = "--waldir=";

// The site's options name the places, in which the copy gets directories of its own.
CopyWishes wishes_for_copy(const Site& site, const Tablespaces& of_source) {
  CopyWishes wishes{.version = std::to_string(site.program_facts.version / 10000)};
  for (const auto& [link, location] : of_source) wishes.locations[location] = location;
  for (const std::string& option : site.postgresql().basebackup) {
    if (option.starts_with(kWalOption)) wishes.wal_directory = option.substr(kWalOption.size());
    const auto mapping = parse_tablespace_mapping(option);
    if (mapping && (of_source.empty() || wishes.locations.contains(mapping->first))) wishes.locations[mapping->first] = mapping->second;
  }
  return wishes;
}

// The server may compress what it sends from version 15 on; the files have to be plain.
std::vector<std::string> user_options(Site& site) {
  std::vector<std::string> options = site.postgresql().basebackup;
  std::erase_if(options, [&](const std::string& option) {
    const bool is_bad = option.starts_with("--compress") && (site.version() < 150000 || !option.starts_with("--compress=server"));
    if (is_bad) site.log(ports::Level::kError, fmt::format("the option {} is not allowed for pg_basebackup", option));
    return is_bad || option.starts_with(kWalOption);
  });
  return options;
}

// Tells at most twice a second how far the copy is.
std::function<void(std::string_view)> reporter(Progress progress) {
  struct State {
    Deadline began = std::chrono::steady_clock::now(), told{};
  };
  return [progress = std::move(progress), state = std::make_shared<State>()](std::string_view line) {
    const auto copied = parse_copy_progress(line);
    const auto now = std::chrono::steady_clock::now();
    if (!copied || !progress || now - state->told < std::chrono::milliseconds(500)) return;
    state->told = now;
    progress(describe(*copied, std::chrono::duration<double>(now - state->began).count()));
  };
}

asio::awaitable<Outcome> run_basebackup(Site& site, const ports::Source& source, CopyPlan plan, Conninfo conninfo, Progress progress) {
  const auto handed = co_await hand_to_tool(site, std::move(conninfo));
  if (!handed) co_return failure(handed.error());
  BaseBackup copy{.source = handed->text, .target = plan.target, .wal_directory = plan.wal_directory, .tablespaces = plan.moved_tablespaces,
                  .knows_manifest = site.program_facts.version >= 130000, .options = user_options(site)};
  copy.options.emplace_back("--verbose");
  Command request{.argv = basebackup_command(site.program("pg_basebackup"), copy), .environment = handed->environment, .on_error_line = reporter(std::move(progress))};
  request.environment.emplace_back("LC_ALL=C");
  const auto outcome = co_await run_transfer(site, Transfer::kCopy, source, std::move(request));
  if (!outcome) co_return failure("could not run pg_basebackup: " + outcome.error());
  if (!outcome->success()) co_return failure("pg_basebackup " + (outcome->timed_out ? kStalled : outcome->describe()));
  co_return Outcome();
}

asio::awaitable<Outcome> discard(Site& site, CopyPlan plan) {
  auto remove = [plan = std::move(plan)] { return discard_copy(plan); };
  co_return outcome_of(co_await on_file_thread(site.files, std::move(remove)));
}

// The old data stays until the copy is complete, unless it `is_in_the_way` or a disk is too small for both.
asio::awaitable<Outcome> make_room(Site& site, bool is_in_the_way) {
  if (site.directory.state != model::DataDirectory::kPresent) co_return Outcome();
  auto look = [path = site.data_directory()] { return has_room_for_second_copy(path); };
  const bool has_room = co_await on_file_thread(site.files, std::move(look));
  if (has_room && !is_in_the_way) co_return Outcome();
  site.warn("there is not enough disk space for both the base backup and the old data: removing the old data first");
  auto remove = [path = site.data_directory()] { return remove_data(path); };
  co_return outcome_of(co_await on_file_thread(site.files, std::move(remove)));
}

// One attempt. A cancelled copy is removed by the next attempt, or at the end.
asio::awaitable<Outcome> copy_once(Site& site, const ports::Source& source, Conninfo conninfo, Progress progress, bool old_data_is_in_the_way) {
  const auto allowed = co_await may_replace_data(site, source);
  if (!allowed) co_return allowed;
  const auto tablespaces = co_await compare_tablespaces(site, source);
  if (!tablespaces) co_return impossible(stays_for(source, tablespaces.error()));
  auto prepare = [path = site.data_directory(), wishes = wishes_for_copy(site, *tablespaces)] { return prepare_copy(path, wishes); };
  const auto plan = co_await on_file_thread(site.files, std::move(prepare));
  if (!plan) co_return failure(plan.error());
  bool cancelled = false;
  Outcome copied;
  try {
    copied = co_await make_room(site, old_data_is_in_the_way);
    if (copied) copied = co_await run_basebackup(site, source, *plan, std::move(conninfo), std::move(progress));
  } catch (const boost::system::system_error&) {
    cancelled = true;
  }
  if (cancelled) {
    co_await asio::this_coro::throw_if_cancelled(false);
    (void)co_await discard(site, *plan);  // what cannot be removed now is removed before the next attempt
    co_await asio::this_coro::throw_if_cancelled(true);
    throw boost::system::system_error(asio::error::operation_aborted);
  }
  if (!copied) {
    const auto removed = co_await discard(site, *plan);
    if (!removed) site.warn(removed.error().what);
    co_return copied;
  }
  auto finish = [plan = *plan, path = site.data_directory()] { return finish_copy(plan, path); };
  co_return outcome_of(co_await on_file_thread(site.files, std::move(finish)));
}

// pg_basebackup passes on what its server says, too, and libpq writes that as "ERROR:  text" in every language.
bool found_no_room_here(std::string_view error) {
  const auto at = error.find("No space left on device");
  return at != std::string_view::npos && error.substr(0, at).find(":  ") == std::string_view::npos;
}

asio::awaitable<Outcome> clone_by_basebackup(Site& site, const ports::Source& source, Progress progress) {
  const auto conninfo = source_conninfo(*site.settings, source, site.postgresql().replication);
  if (!conninfo) co_return failure(fmt::format("could not parse the connection URL of {}: {}", source.name, source.conn_url));
  const auto outcome = co_await copy_once(site, source, *conninfo, progress, false);
  if (outcome || outcome.error().impossible) co_return outcome;
  if (outcome.error().what.ends_with(kStalled)) co_return outcome;  // the next method or source comes first
  site.warn(fmt::format("the base backup from {} failed, trying once more: {}", source.name, outcome.error().what));
  co_await look_at_directory(site);
  const bool is_in_the_way = found_no_room_here(outcome.error().what) && site.directory.state == model::DataDirectory::kPresent;
  if (!is_in_the_way) co_await sleep_for(kBetweenAttempts);
  co_return co_await copy_once(site, source, *conninfo, progress, is_in_the_way);
}

// ---- the user's methods --------------------------------------------------------------------------------------------

// It keeps the site's files by itself.
bool is_our_backup(const model::ReplicaMethod& method) { return method.command.ends_with("matriarch standby-from-backup"); }

std::vector<std::string> method_arguments(const Site& site, const model::ReplicaMethod& method, const std::string& dsn) {
  auto words = split_shell_words(method.command.empty() ? method.name : method.command).value_or(std::vector<std::string>{});
  if (words.empty()) return words;
  auto parameters = method.parameters;
  if (method.no_params) {
    std::erase_if(parameters, [](const auto& entry) { return entry.first == "no_params" || entry.first == "no_leader" || entry.first == "keep_data"; });
    return command_with_parameters(std::move(words), parameters);
  }
  const std::array<std::pair<std::string, std::string>, 4> ours = {
      {{"scope", site.settings->scope}, {"role", "replica"}, {"datadir", site.data_directory()}, {"connstring", dsn}}};
  for (const auto& [key, value] : ours) {
    const auto found = std::find_if(parameters.begin(), parameters.end(), [&](const auto& entry) { return entry.first == key; });
    if (found == parameters.end()) parameters.emplace_back(key, value);
    else found->second = value;
  }
  return command_with_parameters(std::move(words), parameters);
}

asio::awaitable<Outcome> run_method(Site& site, const model::ReplicaMethod& method, std::optional<Conninfo> conninfo) {
  Command request{.captures_output = false, .grace = model::Milliseconds(1000)};
  HandedConninfo source;
  if (conninfo) {
    auto handed = co_await hand_over(site, std::move(*conninfo));
    if (!handed) co_return failure(handed.error());
    source = std::move(*handed);
  }
  request.argv = method_arguments(site, method, source.text);
  if (request.argv.empty()) co_return impossible(fmt::format("could not parse the command line of replica method {}", method.name));
  request.environment = source.environment;
  const auto outcome = co_await run_on_data(site, std::move(request), nullptr);
  if (!outcome) co_return failure(fmt::format("replica method {} could not be started: {}", method.name, outcome.error()));
  if (!outcome->success()) co_return failure(fmt::format("replica method {} {}", method.name, outcome->describe()));
  co_return Outcome();
}

// The method fills the one place it knows. Old data waits under another name, or, where it cannot be renamed, goes first.
asio::awaitable<Outcome> clone_by_method(Site& site, const model::ReplicaMethod& method, const ports::Source& source) {
  if (!source.remote) {
    const auto allowed = co_await may_replace_data(site, source);
    if (!allowed && allowed.error().impossible) co_return allowed;  // silence is no obstacle: the method may need no source
  }
  if (!source.conn_url.empty() && site.directory.state == model::DataDirectory::kPresent) {
    const auto compared = co_await compare_tablespaces(site, source);
    if (!compared) co_return impossible(stays_for(source, compared.error()));
  }
  auto conninfo = source_conninfo(*site.settings, source, site.postgresql().replication);
  const std::string data = site.directory.real_path;
  const bool keeps = method.keep_data;
  if (!is_our_backup(method)) {
    auto shelter = [data, keeps] { return shelter_local_files(data, keeps); };
    const auto sheltered = co_await on_file_thread(site.files, std::move(shelter));
    if (!sheltered && keeps) co_return impossible(sheltered.error() + ". The method might delete them: move them out of the data directory");
    if (!sheltered) site.warn(sheltered.error());
  }
  auto make_way = [data, keeps]() -> model::Result<Vacated, std::string> { return keeps ? Vacated() : vacate(data); };
  const auto vacated = co_await on_file_thread(site.files, std::move(make_way));
  if (!vacated) co_return failure(vacated.error());
  bool cancelled = false;
  Outcome outcome;
  try {
    outcome = co_await run_method(site, method, std::move(conninfo));
  } catch (const boost::system::system_error&) {
    cancelled = true;
  }
  co_await asio::this_coro::throw_if_cancelled(false);
  const bool failed = cancelled || !outcome;
  auto settle = [data, vacated = *vacated, failed, keeps]() -> FileResult {
    if (failed && !keeps) return put_back(data, vacated);
    if (!failed) forget_tablespaces(data);
    return vacated.is_aside ? discard_aside(data) : FileResult();
  };
  const auto settled = co_await on_file_thread(site.files, std::move(settle));
  if (!settled) site.warn(settled.error());
  co_await asio::this_coro::throw_if_cancelled(true);
  if (cancelled) throw boost::system::system_error(asio::error::operation_aborted);
  co_return outcome;
}

// ---- all of them ---------------------------------------------------------------------------------------------------

std::vector<model::ReplicaMethod> methods_for(const Site& site, const ports::Source& source) {
  if (source.basebackup_only) return {model::ReplicaMethod{.name = "basebackup"}};
  auto methods = source.remote ? model::methods_for_remote(*site.settings) : site.postgresql().create_replica_methods;
  // The site's own backups do not lead to what the other site writes.
  if (follows_without_archive(site.settings->dynamic)) std::erase_if(methods, is_our_backup);
  if (methods.empty()) methods.push_back({.name = "basebackup"});
  if (source.conn_url.empty()) std::erase_if(methods, [](const model::ReplicaMethod& method) { return !method.no_leader || method.name == "basebackup"; });
  return methods;
}

asio::awaitable<Outcome> clone_from(std::shared_ptr<Site> site, const ports::Source& source, Progress progress) {
  Outcome outcome = impossible("no replica method can run without a primary");
  for (const auto& method : methods_for(*site, source)) {
    co_await look_at_directory(*site);
    if (method.name == "basebackup") outcome = co_await clone_by_basebackup(*site, source, progress);
    else outcome = co_await clone_by_method(*site, method, source);
    co_await bring_own_files_back(*site);
    if (outcome) co_return outcome;
    site->log(ports::Level::kError, fmt::format("Error creating replica using method {}: {}", method.name, outcome.error().what));
  }
  co_return outcome;
}

// A copy is a copy of the source's files: what this node needs of its own comes back, what would promote it goes.
asio::awaitable<Outcome> take_over_copy(Site& site) {
  auto arrange = [paths = site.paths()]() -> FileResult {
    for (const char* name : {"promote", kCopyOwed}) {
      if (auto removed = system::remove_tree(paths.data_directory + "/" + name); !removed) return std::unexpected(removed.error().message());
    }
    // What a backup tool asks for is no restore of the operator's: the start makes a standby of it.
    if (auto removed = remove_signal_files(paths.data_directory); !removed) return removed;
    if (auto unmarked = unmark_rewinding(paths.data_directory); !unmarked) return unmarked;
    if (auto closed = close_to_others(paths.data_directory); !closed) return closed;
    return restore_config_backups(paths);
  };
  const auto arranged = co_await on_file_thread(site.files, std::move(arrange));
  if (!arranged) co_return failure(arranged.error());
  co_await look_at_directory(site);
  co_return co_await read_control_data(site);
}

// A site's own method may fetch its data from elsewhere: then there is nobody to ask.
asio::awaitable<void> keep_wal_for_others(Site& site, const ports::Source& source) {
  constexpr std::uint64_t kMostWal = 1u << 30;  // more would keep this node from its own work for too long
  if (source.remote || source.conn_url.empty()) co_return;
  const auto copied = co_await copy_member_slots(site, source, kMostWal);
  if (!copied) site.info(fmt::format("could not copy the members' replication slots, so a lagging member may later not find its WAL here: {}", copied.error().what));
}

}  // namespace

asio::awaitable<Outcome> clone_data(std::shared_ptr<Site> site, std::vector<ports::Source> sources, Progress progress) {
  if (site->is_running()) co_return failure("cannot replace the data directory while PostgreSQL is running");
  co_await look_at_directory(*site);
  const Found found = co_await look_for_postmaster(*site);
  if (found.postmaster) co_return failure("a manually started server is using the data directory: stop it so that the data can be replaced");
  const auto known = co_await learn_version_of_program(*site);
  if (!known) co_return impossible(known.error());
  begin_transfer(*site, model::PostgresState::kCreatingReplica);
  site->board.change([](model::PostgresNode& node) {
    node.control.reset();
    node.system_id.reset();
    node.replica_timeline = {};
  });
  Outcome outcome = impossible("there is no server to take a base backup from");
  for (const auto& source : sources) {
    outcome = co_await clone_from(site, source, progress);
    if (outcome) outcome = co_await take_over_copy(*site);
    if (outcome) co_await keep_wal_for_others(*site, source);
    if (outcome) break;
  }
  site->set_state(model::PostgresState::kStopped);
  note_complaint(*site, {model::TroubleKind::kCopyFailed, outcome ? "" : "the base backup failed: " + outcome.error().what});
  if (outcome) co_return outcome;
  co_await look_at_directory(*site);
  if (site->directory.state == model::DataDirectory::kPresent) (void)co_await read_control_data(*site);  // of the data that stayed
  if (site->directory.state != model::DataDirectory::kPresent) site->board.set_role(model::PostgresRole::kUninitialized);
  co_return outcome;
}

}  // namespace matriarch::postgres
