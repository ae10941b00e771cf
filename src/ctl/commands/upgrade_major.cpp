// upgrade-major: in place by pg_upgrade --link, standbys included.
#include "checks/facts.hpp"
#include "ctl/arguments.hpp"
#include "ctl/operations/backups.hpp"
#include "ctl/operations/downtime.hpp"
#include "model/member_view.hpp"
#include "model/quantity.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::text_at;

// Of the plan below. An agent names that of its steps.
constexpr const char* kEditionOfPlan = "2";

constexpr const char* kLossesOfRollback =
    "loses all commits since the upgrade and the rows of unlogged tables, and consumers of logical slots must begin "
    "anew.";

struct UpgradeOptions {
  std::optional<std::string> to, bin_dir, keep_back;
  Words without;
  bool check = false, force = false, dry_run = false, finish = false, rollback = false;
};

class MajorUpgrade {
 public:
  MajorUpgrade(Context& context, UpgradeOptions options)
      : options_(std::move(options)), operation_(context, context.cluster_name(std::nullopt), "upgrade-major") {}

  int run() {
    operation_.go_on_without(options_.without, options_.rollback);
    if (operation_.has_begun() && (options_.check || (options_.to && options_.to != operation_.text("to"))))
      throw Failure{"an upgrade to " + operation_.text("to") + " is under way: see `status`"};
    if (!operation_.has_begun() && !plan())
      return members_.say("The cluster runs PostgreSQL " + operation_.text("to") + " already."), 0;
    if (options_.check) return members_.say("Nothing is in the way."), 0;
    if (options_.rollback && !operation_.goes_back()) turn_back();
    const bool goes_back = operation_.goes_back();
    if (options_.dry_run) return operation_.show(goes_back ? back() : forward()), 0;
    if (!operation_.has_begun())
      confirm(fmt::format("Upgrade {} from PostgreSQL {} to {}? All servers stop for a moment.", members_.cluster,
                          old("version"), operation_.text("to")));
    const std::string done = goes_back ? "The upgrade was taken back: the cluster runs PostgreSQL " + old("version")
                                       : "The cluster runs PostgreSQL " + operation_.text("to");
    const Words afterwards = goes_back ? Words() : words_at(record_, "afterwards");
    if (operation_.run(forward(), "start-primary", [this] { return back(); })) members_.say(done + ".");
    warn_of(afterwards);
    return (goes_back && !options_.rollback) || went_on_despite_damage_ ? 1 : 0;
  }

 private:
  static Words words_at(const json::object& object, std::string_view key) {
    return object.contains(key) ? json::value_to<Words>(object.at(key)) : Words();
  }
  std::string old(std::string_view key) const { return text_at(record_.at("old").as_object(), key); }
  bool has_primary() const { return members_.api_urls.contains(members_.primary); }
  std::string kept() const { return operation_.text("keep_back"); }
  Words without_kept(Words names) const {
    std::erase(names, kept());
    return names;
  }
  Words standbys_that(bool need_copy) const {
    Words names = without_kept(members_.standbys());
    std::erase_if(names, [&](const auto& name) {
      return record_.at("standbys").at(name).as_object().contains("needs_copy") != need_copy;
    });
    return names;
  }
  json::object on(Words names, const std::string& step) const {
    std::erase_if(names, [&](const auto& name) { return !members_.api_urls.contains(name); });
    return members_.run(names, step, record_);
  }
  json::object on_primary(const std::string& step) const { return members_.run_on(members_.primary, step, record_); }
  // Once the cluster serves again, it may fail over.
  std::string leader() const { return Members::running(members_.context, members_.cluster).primary; }
  void tell_poolers(const char* what) const {
    members_.run_on(has_primary() ? members_.primary : members_.all().front(), "tell-poolers", {{"tell", what}});
  }
  void or_warn(const std::function<void()>& work) const {
    if (const std::string failure = failure_in(work); !failure.empty()) members_.say("Warning: " + failure);
  }
  void warn_of(const Words& texts) const {
    for (const std::string& text : texts) members_.say("Warning: " + text);
  }
  void confirm(const std::string& question) const {
    if (!options_.force && !options_.dry_run && !members_.context.prompt().confirm(question)) throw Aborted{};
  }

  // False: there is nothing to do.
  bool plan() {
    if (!options_.to || options_.rollback) throw Failure{"no upgrade is under way"};
    operation_.gather_everybody();
    record_.insert({{"to", *options_.to},
                    {"command", "upgrade-major --to " + *options_.to},
                    {"edition", kEditionOfPlan},
                    {"bin_dir", options_.bin_dir.value_or("")},
                    {"keep_back", options_.keep_back.value_or("")}});
    record_["has_backups"] = !backup_settings(members_).stanza.empty();
    const json::object described = on(members_.all(), "describe-for-upgrade");
    record_["old"] = described.at(members_.primary);
    if (old("version") == options_.to) return false;
    for (const auto& [name, facts] : described) {
      if (text_at(facts.as_object(), "edition") != kEditionOfPlan)
        throw Failure{std::string(name) +
                      " runs another release of Matriarch than this command: install the same one on every node first"};
    }
    if (std::stoi(*options_.to) < std::stoi(old("version")))
      throw Failure{"the cluster runs PostgreSQL " + old("version") + ", and pg_upgrade does not go back"};
    if (options_.keep_back && std::ranges::count(members_.standbys(), kept()) == 0)
      throw Failure{"--keep-back: " + kept() + " is no standby"};
    if (options_.keep_back && members_.standbys().size() == 1 &&
        checks::dynamic_of({.cluster = *members_.context.read(members_.cluster)}).synchronous_mode_strict)
      throw Failure{"--keep-back: in strict mode, commits would wait for the only standby"};
    check();
    return true;
  }

  void check() {
    members_.say("checking every member, while the cluster serves");
    std::string obstacles;
    Words losses = losses_of_any_upgrade(), afterwards;
    json::object bin_dirs;
    for (const auto& [name, found] : on(members_.all(), "check-upgrade")) {
      for (const std::string& one : words_at(found.as_object(), "obstacles"))
        obstacles += fmt::format("\n{}: {}", std::string(name), one);
      std::ranges::copy(words_at(found.as_object(), "losses"), std::back_inserter(losses));
      std::ranges::copy(words_at(found.as_object(), "afterwards"), std::back_inserter(afterwards));
      bin_dirs[name] = found.at("bin_dirs");
    }
    record_["bin_dirs"] = std::move(bin_dirs);
    record_["afterwards"] = json::value_from(afterwards);
    if (const std::string failure = failure_in([&] { tell_poolers(""); }); !failure.empty())
      obstacles += "\n" + failure;
    if (!obstacles.empty()) throw Failure{"the upgrade would fail, and nothing was changed:" + obstacles};
    if (const Words slots = words_at(record_.at("old").as_object(), "logical_slots"); !slots.empty())
      members_.say(
          fmt::format("These logical slots are drained at the stop, and made anew: {}", fmt::join(slots, ", ")));
    members_.say("The counters of pg_stat_* begin anew. Extensions are updated to their new default versions.");
    if (record_.at("has_backups") == true) members_.say("`restore` will not reach a time before the upgrade.");
    warn_of(losses);
    warn_of(afterwards);
  }

  Words losses_of_any_upgrade() const {
    Words losses, slots = words_at(record_.at("old").as_object(), "slots");
    for (const std::string& name : members_.all()) std::erase(slots, model::slot_name_of(model::MemberName(name)));
    if (!slots.empty())
      losses.push_back(
          fmt::format("whatever streams by these slots must begin anew afterwards: {}", fmt::join(slots, ", ")));
    if (old("commit_timestamps") == "on")
      losses.emplace_back("the commit timestamps of earlier transactions are lost.");
    if (!kept().empty()) losses.push_back(fmt::format("a --rollback to {} {}", kept(), kLossesOfRollback));
    if (record_.at("has_backups") == false) losses.emplace_back("Matriarch knows of no backup of this cluster.");
    return losses;
  }

  // By the data, not by the step's name. Standbys start only after the primary has.
  bool new_server_has_run() {
    if (!operation_.has_reached(forward(), "start-primary")) return false;
    if (operation_.has_reached(forward(), "start-standbys") || !has_primary()) return true;
    return on_primary("look-at-new-data").at("has_run") == true;
  }

  void turn_back() {
    if (new_server_has_run()) plan_way_back_to_kept_standby();
    operation_.turn_back();
  }

  void plan_way_back_to_kept_standby() {
    if (!members_.api_urls.contains(kept()) || operation_.has_reached(forward(), "empty-kept"))
      throw Failure{
          "the new version has run on the data, and no standby is kept back: `upgrade-major --finish` completes the "
          "upgrade"};
    on({kept()}, "check-kept-standby");
    members_.say(fmt::format("{} has the data as it was at {}. All that was committed since is lost.\nA rollback {}",
                             kept(), operation_.text("stopped_at"), kLossesOfRollback));
    members_.say(
        fmt::format("The data of the new version stays in DATA_DIR.before-rollback-{} on the last primary, and "
                    "likewise its tablespaces.",
                    json::serialize(record_.at("began"))));
    confirm("Go back to it?");
    const auto view = members_.context.read(members_.cluster);
    for (const auto& [name, member] : view->members) {
      if (!members_.api_urls.contains(name.text))
        throw Failure{name.text + " has joined since the upgrade: let it `leave` first"};
    }
    on(members_.all(), "checkpoint");  // all are there, before any is stopped
    record_["newest"] = json::value_from(view->leader ? Words{view->leader->name.text} : without_kept(members_.all()));
  }

  void stop() {
    record_["stopped_at"] = now_in_seconds(members_.context);
    const json::object stopped = stop_servers(operation_, "stop-for-upgrade");
    if (const std::string objection = text_at(stopped, "objection"); !objection.empty()) throw StepFailed{{objection}};
    record_["counters"] = stopped.at("counters");
    if (members_.api_urls.contains(kept()) &&
        members_.run_on(kept(), "stop").at("checkpoint") != record_.at("checkpoint"))
      throw StepFailed{{kept() + " lacks the last WAL, and would be no way back"}};
  }

  void upgrade_primary() {
    const json::object upgraded = on_primary("upgrade-primary");
    for (const char* key : {"system_id", "new_checkpoint"}) record_[key] = upgraded.at(key);
  }

  void upgrade_standbys() {
    record_["standbys"] = on(without_kept(members_.standbys()), "upgrade-standby");
    for (const std::string& name : standbys_that(true))
      members_.say(fmt::format("    {} will be copied anew: {}", name,
                               text_at(record_.at("standbys").at(name).as_object(), "needs_copy")));
  }

  void exchange() const {
    Words names = standbys_that(false);
    names.push_back(members_.primary);
    on(names, "exchange-data");
  }

  void start_new_primary() {
    try {
      // A promotion would wait for a repository that refuses this system.
      if (has_primary() && !start_primary_in_pause(members_) && members_.context.read(members_.cluster)->is_unlocked())
        or_warn([&] { enrol_on(members_.primary); });
    } catch (const StepFailed& failure) {
      if (new_server_has_run()) throw;
      throw FailedHarmlessly{failure};
    }
    allow_failover(operation_);
    release_to_lead(members_, {members_.primary});
  }

  // So that the first commits are as safe as the last.
  void start_standbys() const {
    if (standbys_that(false).empty()) return;
    on(standbys_that(false), "release");
    const auto is_protected = [](const model::Cluster& now) {
      return model::modes_of(now).synchronous == model::SynchronousMode::kOff || !now.sync.voters.empty();
    };
    if (!members_.await(std::chrono::seconds(5), is_protected)) members_.say("Warning: no standby is synchronous yet");
  }

  // Queries are slow without statistics, and a copy may take hours.
  void copy_standbys_that_need_it() {
    if (standbys_that(true).empty()) return;
    make_statistics();
    copy_anew(standbys_that(true));
  }

  void copy_anew(const Words& names) const {
    json::object arguments = record_;
    arguments["source"] = members_.run_on(leader(), "describe-for-upgrade");
    Words present = names;
    std::erase_if(present, [&](const auto& name) { return !members_.api_urls.contains(name); });
    members_.run(present, "copy-from-primary", arguments);
  }

  void make_statistics() {
    if (record_.contains("has_statistics")) return;
    const json::object made = members_.run_on(leader(), "analyze", record_);
    for (const std::string& failure : words_at(made, "failures")) members_.say("Warning: no statistics for " + failure);
    const Words damage = words_at(made, "damage");
    const bool is_accepted = options_.finish && record_.contains("damage");
    if (damage.empty()) record_.erase("damage");
    if (!damage.empty() && !is_accepted) {
      record_["damage"] = true;
      throw StepFailed{
          {fmt::format("PostgreSQL finds data damaged. Repair it{}; `upgrade-major --finish` completes the upgrade in "
                       "spite of it:\n{}",
                       kept().empty() ? "" : ", or go back with --rollback", fmt::join(damage, "\n"))}};
    }
    warn_of(damage);
    went_on_despite_damage_ = !damage.empty();
    record_["has_statistics"] = true;
  }

  void update_extensions() const { warn_of(words_at(members_.run_on(leader(), "update-extensions"), "failures")); }

  void clean() const {
    for (const auto& [name, done] : on(without_kept(members_.all()), "remove-old-data")) {
      if (const std::string left = text_at(done.as_object(), "left_in"); !left.empty())
        members_.say(
            fmt::format("    {}: the originals of the files that were copied stay in {}", std::string(name), left));
    }
  }

  void back_up() const {
    if (record_.at("has_backups") == true) take_first_backup(members_);
  }

  // The repository takes WAL of one system at a time.
  void enrol_on(const std::string& name) const {
    if (record_.at("has_backups") != true) return;
    if (!operation_.goes_back()) on({members_.primary}, "archive-old-wal");
    members_.run_on(name, "enrol-upgraded");
  }
  void enrol() const { enrol_on(leader()); }

  void let_operator_decide() const {
    if (options_.finish) return;
    members_.say(
        fmt::format("The cluster serves with PostgreSQL {1}, and {2} keeps the old data. When you have decided:\n  {0} "
                    "upgrade-major --finish\n  {0} upgrade-major --rollback",
                    members_.context.invocation(), operation_.text("to"), kept()));
    throw Waits{kept() + " is kept back until `upgrade-major --finish` or `--rollback`"};
  }

  Plan forward() {
    Plan plan{
        {"prepare", "make an empty cluster of the new version", [this] { on_primary("prepare-upgrade"); }},
        forbid_failover(operation_),
        {"checkpoint", "write a checkpoint",
         [this] {
           on_primary("checkpoint");
           on(members_.standbys(), "checkpoint");
         }},
        {"pause-clients", "have PgBouncer hold its clients, if matriarch.pgbouncer names one",
         [this] { tell_poolers("PAUSE"); }},
        {"stop", "stop all servers", [this] { stop(); }},
        {"hold", "take all members out of the cluster", [this] { hold_members(members_); }},
        {"upgrade", "run pg_upgrade --link on " + members_.primary + ", and prove that nothing else has written",
         [this] { upgrade_primary(); }},
        {"upgrade-standbys", "give the standbys the new catalogs", [this] { upgrade_standbys(); }},
        {"exchange", "put the new data and programs in place", [this] { exchange(); }},
        {"reset", "tell the store of the new system",
         [this] { reset_store_in_pause(members_, operation_.text("system_id")); }},
        {"start-primary", "start the primary; once it has run, its old data is gone", [this] { start_new_primary(); }},
        {"start-standbys", "start the standbys", [this] { start_standbys(); }},
        {"resume-clients", "let the clients in", [this] { or_warn([&] { tell_poolers("RESUME"); }); }},

        {"archive", "archive the last WAL of the old system, if there is a repository",
         [this] { or_warn([&] { enrol(); }); }},
        {"empty", "copy any standby anew whose files were of no use", [this] { copy_standbys_that_need_it(); }},
        {"copy", "wait for all standbys", [this] { release_to_follow(members_, without_kept(members_.standbys())); }},
        {"enrol", "make sure that the repository, if any, takes the new system", [this] { enrol(); }},
        {"analyze", "make statistics", [this] { make_statistics(); }},
        {"extensions", "update the extensions", [this] { update_extensions(); }},
        {"clean", "remove the old catalogs, if every relation has its file", [this] { clean(); }},
        {"backup", "take a backup, if they are set up", [this] { back_up(); }}};
    if (kept().empty()) return plan;
    plan.insert(plan.end(), {{"decide", "keep " + kept() + " as a way back", [this] { let_operator_decide(); }},
                             {"empty-kept", "copy " + kept() + " anew", [this] { copy_anew({kept()}); }},
                             {"copy-kept", "wait for it", [this] { release_to_follow(members_, members_.all()); }}});
    return plan;
  }

  // An agent that was released may start the new server at any moment, so the look that counts is at a held one.
  void undo() {
    if (operation_.has_reached(forward(), "start-primary") && !record_.contains("never_ran")) {
      hold_members(members_);
      if (new_server_has_run()) {
        operation_.turn_forward("upgrade-major --finish");
        throw Failure{"the new version has run on the data after all"};
      }
      record_["never_ran"] = true;
    }
    const json::object undone = on(members_.all(), "undo-upgrade");
    record_["primary_runs"] = has_primary() && undone.at(members_.primary).at("runs") == true;
  }

  // A store that was reset no longer knows who has all commits: then the primary starts alone.
  void start_old_primary(bool was_reset) {
    const bool is_paused = model::modes_of(*members_.context.read(members_.cluster)).paused;
    const auto is_unled = [](const model::Cluster& now) { return now.is_unlocked(); };
    if (is_paused && has_primary() && record_["primary_runs"] == false &&
        members_.await(std::chrono::seconds(5), is_unled)) {
      members_.run({members_.primary}, "hold");
      or_warn([&] { start_primary_in_pause(members_); });
    }
    allow_failover(operation_);
    release_to_lead(members_, was_reset && has_primary() ? Words{members_.primary} : members_.all());
  }

  Plan back() {
    if (record_.contains("newest")) return back_to_kept_standby();
    const bool was_reset = operation_.has_reached(forward(), "reset");
    Plan plan{{"undo", "put the old data and programs back", [this] { undo(); }},
              {"resume", "tell the store of the old system",
               [=, this] {
                 if (was_reset) reset_store_in_pause(members_, old("system_id"));
               }},
              {"start-primary", "start the primary", [=, this] { start_old_primary(was_reset); }},
              {"start-standbys", "start the standbys", [this] { release_to_follow(members_, members_.standbys()); }},
              {"resume-clients", "let the clients in", [this] { or_warn([&] { tell_poolers("RESUME"); }); }}};
    if (operation_.has_reached(forward(), "start-primary"))
      plan.push_back({"enrol", "make sure that the repository, if any, takes the old system", [this] { enrol(); }});
    return plan;
  }

  // Its promotion would wait for a repository that refuses this system. If that is away, a later step tries again.
  void start_kept_standby() const {
    or_warn([&] { enrol_on(kept()); });
    release_to_lead(members_, {kept()});
  }

  Plan back_to_kept_standby() {
    record_["goes_back"] = true;
    const Words others = without_kept(members_.all()), newest = json::value_to<Words>(record_.at("newest"));
    return {forbid_failover(operation_),
            {"stop", "stop all servers",
             [=, this] {
               on(newest, "stop");
               on(others, "stop");
             }},
            {"hold", "take all members out of the cluster",
             [=, this] {
               hold_members(members_);
               on(others, "stop");  // a copy may have ended meanwhile
               on(others, "remove-old-data");
             }},
            {"keep", "keep the newest data aside",
             [=, this] {
               for (const auto& [name, done] : on(newest, "keep-upgraded-data"))
                 members_.say(fmt::format("    {}: {}", std::string(name), text_at(done.as_object(), "kept_in")));
             }},
            {"reset", "tell the store of the old system", [this] { reset_store(members_, old("system_id")); }},
            {"start-primary", "start " + kept() + " as the primary", [this] { start_kept_standby(); }},
            {"empty", "copy the other members anew", [=, this] { copy_anew(others); }},
            {"copy", "wait for them", [=, this] { release_to_follow(members_, others); }},
            {"backup", "take a backup, if they are set up", [this] {
               enrol();
               back_up();
             }}};
  }

  UpgradeOptions options_;
  Operation operation_;
  const Members& members_ = operation_.members;
  json::object& record_ = operation_.record;
  bool went_on_despite_damage_ = false;
};

}  // namespace

int run_upgrade_major(Context& context, Words words) {
  UpgradeOptions options;
  Arguments arguments(
      context.command("upgrade-major"), "",
      "Take the whole cluster to a new major version of PostgreSQL, which is installed on every node already");
  arguments.option("--to", options.to, "The new version, as in 18", "VERSION")
      .option("--bin-dir", options.bin_dir,
              "Its programs (default: beside the present ones, or where its package puts them)", "DIRECTORY")
      .flag("--check", options.check, "Only name what is in the way")
      .option("--keep-back", options.keep_back, "Leave this standby stopped with the old data, for a later --rollback",
              "MEMBER")
      .flag("--finish", options.finish, "Give the standby that was kept back the new version too")
      .flag("--rollback", options.rollback, "Go back to the old version")
      .option("--without", options.without, "Go on or back without this member, which is lost for good", "MEMBER")
      .flag("--dry-run", options.dry_run, "Check, and show the steps")
      .flag("--force", options.force, "Do not ask")
      .parse(std::move(words));
  if (!options.to && !options.finish && !options.rollback) arguments.fail("Missing option '--to'.");
  if (options.to && (options.to->size() != 2 || model::parse_integer(*options.to) < 10))
    arguments.fail("--to wants a major version, as in 18");
  if (options.finish && options.rollback) arguments.fail("--finish does not go with --rollback");
  if (options.bin_dir && !options.bin_dir->starts_with('/')) arguments.fail("--bin-dir wants a whole path");
  return MajorUpgrade(context, options).run();
}

}  // namespace matriarch::ctl
