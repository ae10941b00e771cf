// store move: moves the cluster to another store.
#include "model/store_move.hpp"
#include "ctl/console.hpp"
#include "model/json_fields.hpp"
#include "model/secrets.hpp"
#include "settings/store_section.hpp"
#include "settings/yaml.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

struct MoveOptions : OperationOptions {
  std::optional<std::string> to;
  json::object set;
  bool allow_plain_http = false;
};

std::string readers_of(const model::Settings& settings) {
  const auto* consul = std::get_if<model::ConsulSettings>(&settings.store);
  if (consul != nullptr)
    return fmt::format("vip-manager, confd, consul-template, Consul's DNS{}",
                       consul->register_service ? " (IN USE: register_service is on)" : "");
  if (settings.store_kind() == model::StoreKind::kKubernetes)
    return "Services that use role labels or Endpoints (matriarch.kubernetes maintains those)";
  return "vip-manager, confd";
}

// If this member's file already has the new section, the section is not written again, and its peers and secret are
// used for the other members.
operations::Unwritten next_section(Context& context, const MoveOptions& options, bool has_begun) {
  const auto own = context.local_configuration();
  const auto& section = model::object_at(own.other, settings::store_section_of(own.other));
  for (const auto& [key, value] : options.set) {
    if (!section.empty() && (!section.contains(key) || section.at(key) != value))
      throw Failure{fmt::format(
          "the configuration files already have the new store's section, with a different `{}`: {}", std::string(key),
          has_begun ? "run `store move --rollback`, and start again" : "change the value in the files")};
  }
  operations::Unwritten next{.secret = must(node_files::make_password()),
                             .options = options.set,
                             .has_own_next_store = !own.other.empty(),
                             .allow_plain_http = options.allow_plain_http};
  for (const char* key : {"peers", "secret"}) {
    if (const auto* value = model::object_at(own.other, "embedded").if_contains(key)) next.options.emplace(key, *value);
  }
  return next;
}

int begin_move(Context& context, Console& console, const MoveOptions& options) {
  if (!options.without.empty())
    throw Failure{
        "--without applies only to a move that is already in progress. To start a move, every member must be "
        "available"};
  if (!options.to || options.rollback || options.finish) throw Failure{"no store move is in progress"};
  if (context.read(context.cluster_name({}))->find(context.settings().name) == nullptr)
    throw Failure{"run this command on a member's host, with that member's configuration file"};
  Operation operation(operations::StoreMove{.from = settings::store_section_of(context.local_configuration().raw),
                                            .to = *options.to,
                                            .readers = readers_of(context.settings())});
  operation.unwritten = next_section(context, options, false);
  operation.is_attached = options.attached;
  operation = console.check(std::move(operation));
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  const auto in_store = context.store_members().value_or(StoreMembers());
  for (const auto& member : in_store.all) {
    if (member.is_witness)
      console.say(fmt::format("The witness {} will no longer be needed. Stop it after the move", member.name));
  }
  for (const std::string& line : operations::plan_in_words(operation)) console.say(line);
  if (context.is_dry_run()) return 0;
  if (!options.force && !context.prompt().confirm("Move the cluster to the new store?")) throw Aborted{};
  return console.exit_code(console.submit(std::move(operation)));
}

int move_store(Context& context, Console& console, const MoveOptions& options) {
  const auto found = console.find(model::kStoreMove);
  const std::string to = found ? std::get<operations::StoreMove>(found->kind).to : "";
  const bool is_another = !found || options.to.value_or(to) != to;
  if (is_another && found && found->state != operations::State::kEnded)
    throw Failure{
        fmt::format("a move to {} is still in progress. Continue it with --finish, or undo it with --rollback", to)};
  if (operations::has(options.without, context.settings().name.text))
    throw Failure{
        fmt::format("--without cannot name {}, the member on which this command runs", context.settings().name)};
  const int code = is_another ? begin_move(context, console, options)
                              : console.go_on(*found, options, next_section(context, options, true));
  if (const auto left = console.find();
      code == 0 && !context.is_dry_run() && left && left->state == operations::State::kWaits)
    throw Failure{fmt::format("The cluster is available, but {}.\nTo continue, run: {} {}", left->stopped,
                              context.invocation(), operations::command_of(*left))};
  return code;
}

}  // namespace

int run_store_move(Context& context, Words words) {
  MoveOptions options;
  Words keys;
  const Words stores{"embedded", "etcd3", "etcd", "consul", "zookeeper", "kubernetes"};
  Arguments arguments(context, "",
                      "Move the cluster to another store, without downtime. Run this on a member's host.\n  A dry run "
                      "does not connect to the new store");
  arguments.option("--to", options.to, fmt::format("Type of the new store: {}", fmt::join(stores, ", ")), "STORE")
      .option("--set", keys, "Setting for the new store's section, such as hosts=a:2379,b:2379; can be repeated",
              "KEY=VALUE")
      .flag("--finish", options.finish, "Continue a move that has stopped")
      .flag("--rollback", options.rollback, "Undo the move; possible until the old store is closed")
      .option("--without", options.without, "Continue or roll back without this member, which is lost", "MEMBER")
      .flag("--allow-plain-http", options.allow_plain_http,
            "Allow sending the new store's secret to REST APIs without TLS")
      .flag("--force", options.force, "Do not ask for confirmation");
  add_attached(arguments, options.attached);
  arguments.parse(std::move(words));
  if (!options.to && !options.finish && !options.rollback) arguments.fail("Missing option '--to'.");
  if (options.to && !std::ranges::contains(stores, *options.to))
    arguments.fail_choice("'--to'", *options.to, fmt::format("'{}'", fmt::join(stores, "', '")));
  if (options.finish && options.rollback) arguments.fail("--finish cannot be used with --rollback");
  for (const std::string& pair : keys) {
    const std::size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string::npos) arguments.fail("--set must have the form KEY=VALUE");
    // A secret is kept as text, and not parsed as YAML.
    const std::string key = pair.substr(0, equals), text = pair.substr(equals + 1);
    const auto read = settings::parse_yaml(text, key);
    options.set[key] = read && !model::names_a_secret(key) ? read->value : json::value(text);
  }
  Console console(context, context.cluster_name({}));
  return console.carry_out([&] { return move_store(context, console, options); });
}

}  // namespace matriarch::ctl
