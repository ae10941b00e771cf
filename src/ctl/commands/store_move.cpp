// store move: prepares the next store, closes the one in use, and tidies up. The members cross by themselves
// (agent/mover.hpp), so this command may end at any moment.
#include "model/store_move.hpp"
#include "ctl/arguments.hpp"
#include "ctl/config_write.hpp"
#include "ctl/facts.hpp"
#include "ctl/interrupt.hpp"
#include "ctl/new_node.hpp"
#include "ctl/operations/store_files.hpp"
#include "settings/reader.hpp"
#include "settings/store_section.hpp"
#include "settings/yaml.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using model::MemberName;

struct MoveOptions {
  std::optional<std::string> to;
  json::object set;
  Words without;
  bool finish = false, rollback = false, dry_run = false, force = false;
};

std::string readers_of(const model::Settings& settings) {
  const auto* consul = std::get_if<model::ConsulSettings>(&settings.store);
  if (consul != nullptr)
    return fmt::format("vip-manager, confd, consul-template, Consul's DNS{}",
                       consul->register_service ? " (IN USE: register_service is on)" : "");
  if (settings.store_kind() == model::StoreKind::kKubernetes)
    return "Services, by role labels or Endpoints (matriarch.kubernetes keeps those)";
  return "vip-manager, confd";
}

class StoreMove {
 public:
  StoreMove(Context& context, MoveOptions options)
      : context_(context),
        options_(std::move(options)),
        operation_(context, context.cluster_name({}), model::kStoreMove) {}

  int run() {
    refuse_late_keys();
    if (operation_.has_begun())
      go_on();
    else
      begin();
    operation_.show(operation_.goes_back() ? back() : forward());
    if (options_.dry_run) return 0;
    if (!options_.force && !operation_.has_begun() && !context_.prompt().confirm("Move the cluster?")) throw Aborted{};
    const bool goes_back = operation_.goes_back();
    const std::string from = this->from(), to = this->to();
    if (!operation_.run(forward(), "cross", [this] { return back(); }))
      throw Failure{fmt::format("The cluster serves, but {}.\nTo go on: {} {}", operation_.text("stopped"),
                                context_.invocation(), operation_.text("command"))};
    members_.say(goes_back
                     ? "The cluster stays in " + from
                     : fmt::format("The cluster is in {}, and needs {} no longer. The way back: {} store move --to {}",
                                   to, from, context_.invocation(), model::to_text(kind_of(from))));
    return 0;
  }

 private:
  std::string from() const { return operation_.text("from"); }
  std::string to() const { return operation_.text("to"); }
  static model::StoreKind kind_of(const std::string& section) {
    return model::store_kind_of(section == "raft" ? "embedded" : section == "exhibitor" ? "zookeeper" : section);
  }
  bool has_crossed() const { return context_.settings().store_kind() == kind_of(to()); }

  void begin() {
    if (!options_.without.empty())
      throw Failure{"--without is for a move that has begun: before that, every member is needed"};
    if (!options_.to || options_.rollback || options_.finish) throw Failure{"no move of the store has begun"};
    context_.store(members_.cluster);  // says so at once if this user cannot write there
    const Facts facts = gather(context_, members_.cluster, kProbe);
    record_["from"] = settings::store_section_of(context_.local_configuration().raw);
    record_["to"] = *options_.to;
    record_["command"] = "store move --to " + to();
    record_["system_id"] = facts.cluster.initialize.value_or("");
    if (has_crossed()) throw Failure{"the cluster is in " + to() + " already"};
    if (facts.find(context_.settings().name.text) == nullptr)
      throw Failure{"run this on a member's host, with that member's file"};
    check_cluster(facts.cluster);
    if (!facts.lost.empty())
      throw Failure{
          fmt::format("{0} is lost, and would not find the cluster again: start it, or run `member remove {0}`",
                      facts.lost.front().name)};
    for (const MemberFacts& member : facts.members) members_.api_urls[member.name] = member.stored.api_url;
    record_["members"] = members_.api_urls;
    tell_beforehand(describe_stores(members_, members_.all()));
  }

  static void check_cluster(const model::Cluster& cluster) {
    if (!cluster.leader || !cluster.system_id()) throw Failure{"this needs a leader: see `status`"};
    if (model::modes_of(cluster).paused) throw Failure{"the cluster is paused: resume it first"};
  }

  void tell_beforehand(const std::vector<MemberStores>& all) {
    Words ours;
    for (const MemberStores& member : all) {
      if (!member.other.empty() && member.other != to())
        throw Failure{fmt::format("{} has a second store already, {}: remove it from {}", member.name, member.other,
                                  member.file)};
      if (member.other.empty() && member.not_ours.empty()) ours.push_back(member.name);
    }
    const json::object sections = members_.run(ours, "try-next-store", addition(all).arguments);
    if (!ours.empty())
      members_.say(fmt::format("The new section, as {} gets it:\n{}", ours.front(),
                               settings::to_yaml(sections.at(ours.front()))));
    members_.say(
        fmt::format("Cluster {} moves from {} to {}. PostgreSQL keeps serving.\nWhatever reads the keys in {} will "
                    "find no leader there: {}, and a patronictl with a file of its own.\n"
                    "Routers that ask the members' API, such as HAProxy, go on.",
                    members_.cluster, from(), to(), from(), readers_of(context_.settings())));
    for (const MemberStores& member : all) {
      for (const std::string& reader : member.readers)
        members_.say(fmt::format("WARNING: {} runs on {}. If it reads the store, point it at the API first", reader,
                                 member.name));
      if (!member.not_ours.empty())
        members_.say(fmt::format("You will be asked to change the file of {}: {}", member.name, member.not_ours));
    }
    const auto in_store = context_.store_members().value_or(StoreMembers());
    for (const auto& member : in_store.all) {
      if (member.is_witness)
        members_.say(fmt::format("The witness {} is not needed afterwards: stop it then", member.name));
    }
  }

  // A section that is in the files already is not written again.
  void refuse_late_keys() const {
    const auto own = context_.local_configuration();
    const auto& section = settings::mapping_at(own.other, settings::store_section_of(own.other));
    for (const auto& [key, value] : options_.set) {
      if (!section.empty() && (!section.contains(key) || section.at(key) != value))
        throw Failure{fmt::format("the files have the new section already, with another `{}`: {}", std::string(key),
                                  operation_.has_begun() ? "give --rollback, and begin again" : "change it there")};
    }
  }

  void go_on() {
    if (options_.to && *options_.to != to())
      throw Failure{fmt::format("a move to {} has not ended: go on with --finish, or give --rollback", to())};
    for (const std::string& name : options_.without) {
      if (name == context_.settings().name.text || members_.api_urls.erase(name) == 0)
        throw Failure{fmt::format("--without: {} is no other member of this move", name)};
      members_.say(fmt::format(
          "Going on without {}. Before it returns, give its file the store that the others use then.", name));
    }
    update_addresses(members_);
    record_["members"] = members_.api_urls;
    if (has_crossed()) {  // also if a rollback came too late
      record_.erase("turned_at");
      record_["step"] = "drop";
    }
    if (!options_.rollback) return;
    if (has_crossed())
      throw Failure{
          fmt::format("the cluster is in {} already: end with --finish, then move it back with --to {}", to(), from())};
    operation_.turn_back();
  }

  json::array peers_of(const std::vector<MemberStores>& all) const {
    std::set<std::string> peers;
    for (const MemberStores& member : all) {
      if (!peers.insert(member.address).second)
        throw Failure{
            "members share a host, and each needs ports of its own: write `embedded` and `next_store` into their files "
            "first (docs/store-move.md)"};
    }
    if (peers.size() == 2 && !options_.set.contains("two_voters_without_witness"))
      throw Failure{
          "two members need a witness, or the loss of either stops both: start one, and give --set peers=A,B,WITNESS "
          "--set secret=ITS_SECRET (docs/store-move.md)"};
    return json::array(peers.begin(), peers.end());
  }

  // A secret is in no record. A command that goes on finds it in this member's file.
  FileChange addition(const std::vector<MemberStores>& all) const {
    json::object section = options_.set;
    if (to() == "embedded" &&
        std::ranges::any_of(all, [](const MemberStores& member) { return member.other.empty(); })) {
      const auto own = context_.local_configuration();
      for (const char* key : {"peers", "secret"}) {
        if (const auto* value = settings::mapping_at(own.other, "embedded").if_contains(key))
          section.emplace(key, *value);
      }
      const auto has_it = std::ranges::find(all, to(), &MemberStores::other);
      if (has_it != all.end() && own.other.empty() && !section.contains("secret"))
        throw Failure{fmt::format("only the file of {} has the store's secret: run this there, or give --set secret=",
                                  has_it->name)};
      if (!section.contains("peers")) section["peers"] = peers_of(all);
      if (!section.contains("certfile")) section.emplace("secret", value_of(setup::make_passwords()).api);
    }
    const std::string lines = section.empty() ? to() + ":\n  # its keys, as in docs/stores.md\n"
                                              : settings::to_yaml(json::object{{to(), section}});
    return {"add-next-store",
            {{"to", to()}, {"set", section}},
            fmt::format("Add these lines there, and leave `{}` as it is:\n\nnext_store: {}\n{}", from(), to(), lines),
            from(),
            to()};
  }

  // Until `obstacle` names none.
  void await_next_store(const std::function<std::string(const model::Cluster&)>& obstacle) {
    bool was_said = false;
    for (const auto until = std::chrono::steady_clock::now() + 30s;; context_.sleep_for(100ms)) {
      const auto view = context_.wait(context_.next_store().read(2s));
      const char* hint = to() == "embedded"
                             ? "; each of its peers must run and reach the others, a witness with an empty directory"
                             : "";
      const std::string why =
          view ? obstacle(**view) : fmt::format("{} does not answer: {}{}", to(), view.error().what, hint);
      if (why.empty()) return;
      if (std::chrono::steady_clock::now() > until - 25s && !std::exchange(was_said, true))
        members_.say("    waiting: " + why);
      if (std::chrono::steady_clock::now() > until) throw StepFailed{{why + ". The members' logs say more"}};
      members_.beat();
    }
  }

  void reserve() {
    keep_ttl(*context_.read(members_.cluster));
    await_next_store([this](const model::Cluster& there) {
      if (there.initialize == model::kReservedForMove && there.status_revision.absent() && !there.config)
        return std::string();
      const bool is_in_use = there.leader || !there.members.empty() ||
                             (there.initialize && *there.initialize != operation_.text("system_id"));
      if (is_in_use && !there.is_closed())
        throw StepFailed{{fmt::format("{} has another cluster under {}", to(), context_.key_prefix(members_.cluster))}};
      const auto reserved = context_.wait(context_.next_store().delete_cluster(5s)).and_then([this] {
        return context_.wait(context_.next_store().create_initialize(std::string(model::kReservedForMove), {}, 5s));
      });
      return reserved ? std::string() : fmt::format("{} takes no writes: {}", to(), reserved.error().what);
    });
  }

  // A member that was lost since it got the next store follows when it returns.
  void await_members() {
    const Words there = answering(members_);
    await_next_store([&](const model::Cluster& next) {
      const auto present = context_.read(members_.cluster);
      if (next.initialize != model::kReservedForMove)
        throw Failure{to() + " is reserved no longer: give --rollback, and begin again"};
      for (const auto& [name, member] : present->members) {
        const bool is_lost = members_.api_urls.contains(name.text) && std::ranges::count(there, name.text) == 0;
        if (!is_lost && next.find(name) == nullptr) return fmt::format("{} does not write to {}", name, to());
      }
      const model::Member* leader = present->leader_member();
      const bool is_led = leader != nullptr && leader->is_running() && leader->role != "replica" &&
                          std::ranges::count(there, leader->name.text) > 0;
      return std::string(is_led ? "" : "the cluster has no leader that serves");
    });
  }

  // The embedded store's default of 2 s does not suit every watchdog or network, and nobody has asked for it.
  void keep_ttl(const model::Cluster& cluster) {
    json::object document = cluster.config.value_or(model::ConfigKey()).document;
    const auto in = [&](const std::string& section) {
      return settings::read_timing(document, settings::limits_of(kind_of(section), model::Neighbours::kMatriarch));
    };
    const auto now = in(from()), then = in(to());
    if (!now || !then) return;
    if (then->timing.ttl > now->timing.ttl)
      members_.say(
          fmt::format("    ttl: {} s in place of {} s in that store, unless `edit-config -s ttl=` says otherwise",
                      json::serialize(settings::in_seconds(then->timing.ttl)),
                      json::serialize(settings::in_seconds(now->timing.ttl))));
    if (then->timing.ttl >= now->timing.ttl) return;
    document["ttl"] = settings::in_seconds(now->timing.ttl);
    members_.say(fmt::format("    ttl: {} goes into the dynamic configuration, so that the lease stays as long",
                             json::serialize(document.at("ttl"))));
    write_configuration(context_, members_.cluster, cluster, document);
  }

  void cross() {
    say_on_interrupt("The cluster serves. `store move --finish` goes on.\n");
    if (const auto present = context_.read(members_.cluster); !has_crossed()) {
      await_members();  // again: a command that goes on may come much later
      check_cluster(*present);
      const auto closed =
          context_.wait(context_.store(members_.cluster)
                            .replace_initialize(std::string(model::kMovedAway), present->initialize_revision, 5s));
      if (!closed) throw Failure{fmt::format("{} may not be closed: {}", from(), closed.error().what)};
    }
    Members unrecorded = members_;  // no store takes a note meanwhile
    unrecorded.beat = [] {};
    if (!unrecorded.await(3min, [this](const model::Cluster&) { return has_crossed(); }))
      throw Failure{"the members have not opened " + to() + ": their logs say why"};
  }

  void keep_only(const std::string& kept, const std::string& dropped) {
    const Words there = answering(members_);
    const bool all_use_it = members_.await(30s, [&](const model::Cluster&) {
      return std::ranges::all_of(describe_stores(members_, there),
                                 [&](const MemberStores& member) { return member.in_use == kept; });
    });
    if (!all_use_it) throw Failure{"not every member uses " + kept + ": their logs say why"};
    change_files(operation_, there,
                 {"drop-other-store",
                  {{"keep", kept}},
                  fmt::format("Remove the section `{}` and the line `next_store` there.", dropped),
                  kept,
                  ""});
    for (const std::string& name : members_.all()) {
      if (std::ranges::count(there, name) == 0)
        throw Waits{fmt::format(
            "{0} does not answer, and its file may still have two stores: start it, or add --without {0}", name)};
    }
  }

  // A command that this one has replaced may still be closing the store: a new version makes that write fail.
  // Consul and Kubernetes give none for the same value.
  void keep_open() {
    const auto present = context_.read(members_.cluster);
    if (has_crossed()) throw Failure{"the cluster has moved meanwhile"};
    const auto written =
        context_.wait(context_.store(members_.cluster)
                          .replace_initialize(operation_.text("system_id"), present->initialize_revision, 5s));
    if (!written) throw Failure{fmt::format("{} takes no writes: {}", from(), written.error().what)};
  }

  Plan forward() {
    return {{"add", fmt::format("add {} to every member's file", to()),
             [this] { change_files(operation_, members_.all(), addition(describe_stores(members_, members_.all()))); }},
            {"reserve", fmt::format("reserve the cluster's place in {}", to()), [this] { reserve(); }},
            {"reach", "see that every member can write there", [this] { await_members(); }},
            {"cross", fmt::format("close {}; the leader takes the records and its lease to {}", from(), to()),
             [this] { cross(); }},
            {"drop", fmt::format("remove {} from every member's file", from()), [this] { keep_only(to(), from()); }}};
  }

  Plan back() {
    return {{"stay", "keep " + from() + " open", [this] { keep_open(); }},
            {"drop", fmt::format("remove {} from every member's file", to()), [this] { keep_only(from(), to()); }}};
  }

  Context& context_;
  MoveOptions options_;
  Operation operation_;
  Members& members_ = operation_.members;
  json::object& record_ = operation_.record;
};

}  // namespace

int run_store_move(Context& context, Words words) {
  MoveOptions options;
  Words keys;
  const Words stores{"embedded", "etcd3", "etcd", "consul", "zookeeper", "kubernetes"};
  Arguments arguments(context.command("store move"), "",
                      "Take the cluster to another store while PostgreSQL serves. Run it on a member's host");
  arguments.option("--to", options.to, fmt::format("One of {}", fmt::join(stores, ", ")), "STORE")
      .option("--set", keys, "A key of the new section, as in hosts=a:2379,b:2379; may be repeated", "KEY=VALUE")
      .flag("--finish", options.finish, "Go on with a move that has stopped")
      .flag("--rollback", options.rollback, "Stay in the old store, if it is not closed yet")
      .option("--without", options.without, "Go on or back without this member, which is lost", "MEMBER")
      .flag("--dry-run", options.dry_run,
            "Check the members' files and show the steps, without a connection to the new store")
      .flag("--force", options.force, "Do not ask")
      .parse(std::move(words));
  if (!options.to && !options.finish && !options.rollback) arguments.fail("Missing option '--to'.");
  if (options.to && std::ranges::count(stores, *options.to) == 0)
    arguments.fail_choice("'--to'", *options.to, fmt::format("'{}'", fmt::join(stores, "', '")));
  if (options.finish && options.rollback) arguments.fail("--finish does not go with --rollback");
  for (const std::string& pair : keys) {
    const std::size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string::npos) arguments.fail("--set wants KEY=VALUE");
    // A password stays the text that it is.
    const std::string key = pair.substr(0, equals), text = pair.substr(equals + 1);
    const auto read = settings::parse_yaml(text, key);
    options.set[key] = read && !settings::is_secret(key) ? read->value : json::value(text);
  }
  return StoreMove(context, std::move(options)).run();
}

}  // namespace matriarch::ctl
