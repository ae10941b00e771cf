#include "ctl/operations/members.hpp"

#include <random>

#include "model/timestamp.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using model::text_at;

constexpr std::chrono::seconds kPatienceWithAgent{20}, kBetweenReports{3};

// One step on one member.
struct Errand {
  std::string name, id = random_id();
  bool has_begun = false;
  int beginnings = 0;
  std::chrono::steady_clock::time_point heard_at = std::chrono::steady_clock::now(), reported_at = heard_at;
  json::object news = {};

  bool has_ended() const { return news.contains("result") || news.contains("failure"); }

  // False: the member was not reached.
  bool take(const CallResult& answer) {
    if (!answer || answer->status == 503) {
      if (std::chrono::steady_clock::now() > heard_at + kPatienceWithAgent)
        throw Failure{fmt::format("{} does not answer: {}", name, describe(answer))};
      return false;
    }
    heard_at = std::chrono::steady_clock::now();
    const auto told = model::read_json(answer->body);
    const bool lacks_step = answer->status == 400 && answer->body.starts_with(R"(expected a known "step")");
    if (answer->status == 501 || lacks_step)
      throw Failure{name + " runs Patroni or an earlier Matriarch: upgrade it first"};
    if (answer->status == 202 && ++beginnings > 5)
      throw Failure{"the agent of " + name + " ends again and again: see its log"};
    if (answer->status == 202 || answer->status == 404)
      has_begun = answer->status == 202;
    else if (answer->status == 200 && told && told->is_object())
      news = told->get_object();
    else
      throw Failure{fmt::format("{} refuses: {}", name, describe(answer))};
    return true;
  }
};

}  // namespace

std::string random_id() {
  return fmt::format("{:08x}{:08x}", std::random_device{}(), std::random_device{}());
}

std::string now_in_seconds(const Context& context) {
  return model::format_timestamp(std::chrono::floor<std::chrono::seconds>(context.wall_now()));
}

std::string failure_in(const std::function<void()>& work) {
  try {
    work();
    return {};
  } catch (const Failure& failure) {
    return failure.text;
  }
}

Members Members::running(Context& context, const std::string& cluster) {
  Members members = present(context, cluster);
  if (members.primary.empty()) throw Failure{"this needs a running primary: see `status`"};
  return members;
}

Members Members::present(Context& context, const std::string& cluster) {
  const auto view = context.read(cluster);
  const model::Member* leader = view->leader_member();
  const bool has_primary = leader != nullptr && leader->role == "primary" && leader->is_running();
  Members members{context, cluster, has_primary ? leader->name.text : ""};
  for (const auto& [name, member] : view->members) {
    if (!has_primary || (member.is_running() && !view->sync.has_deposed(name)))
      members.api_urls[name.text] = member.api_url;
  }
  // Those that an operation holds have no key.
  if (const json::value* held = view->operation.document.if_contains("members");
      held != nullptr && view->members.empty())
    members.api_urls = held->as_object();
  if (members.api_urls.empty()) throw Failure{"no member of this cluster is there: see `status`"};
  return members;
}

Words Members::all() const {
  Words names;
  for (const auto& entry : api_urls) names.emplace_back(entry.key());
  return names;
}

Words Members::standbys() const {
  Words names = all();
  std::erase(names, primary);
  return names;
}

void Members::say(const std::string& text) const {
  (context.progress() << text << '\n').flush();
}

json::object Members::run(const Words& names, const std::string& step, const json::object& arguments) const {
  std::vector<Errand> errands;
  std::ranges::transform(names, std::back_inserter(errands), [](const std::string& name) { return Errand{name}; });
  json::object results;
  Words failures;
  while (!errands.empty()) {
    std::vector<Call> calls;
    for (const Errand& errand : errands) {
      const json::object body{{"id", errand.id},
                              {"step", step},
                              {"runner", runner},
                              {"arguments", errand.has_begun ? json::object() : arguments}};
      calls.push_back({text_at(api_urls, errand.name), "POST",
                       errand.has_begun ? "matriarch/steps/progress" : "matriarch/steps", model::write_json(body)});
    }
    const auto answers = context.call_all(std::move(calls));
    for (std::size_t i = 0; i < errands.size(); ++i) {
      Errand& errand = errands[i];
      if (!errand.take(answers[i])) context.sleep_for(20ms);
      if (errand.news.contains("result")) results[errand.name] = errand.news.at("result");
      if (errand.news.contains("failure")) failures.push_back(errand.name + ": " + text_at(errand.news, "failure"));
      if (errand.heard_at < errand.reported_at + kBetweenReports || text_at(errand.news, "progress").empty()) continue;
      errand.reported_at = errand.heard_at;
      say(fmt::format("    {}: {}", errand.name, text_at(errand.news, "progress")));
    }
    std::erase_if(errands, [](const Errand& errand) { return errand.has_ended(); });
    beat();
  }
  if (!failures.empty()) throw StepFailed{{fmt::format("{}", fmt::join(failures, "\n"))}};
  return results;
}

json::object Members::run_on(const std::string& name, const std::string& step, const json::object& arguments) const {
  if (!api_urls.contains(name))
    throw Failure{
        fmt::format("{} is no running member of {}: expected one of {}", name, cluster, fmt::join(all(), ", "))};
  return run({name}, step, arguments).at(name).as_object();
}

bool Members::await(std::chrono::seconds limit, const std::function<bool(const model::Cluster&)>& is_so) const {
  const auto began = std::chrono::steady_clock::now();
  for (auto now = began; now < began + limit; now = std::chrono::steady_clock::now()) {
    if (const auto view = context.try_read(cluster); view && is_so(**view)) return true;
    context.sleep_for(now < began + 10s ? 50ms : 500ms);
    beat();
  }
  return false;
}

void change_ledger(Context& context, const std::string& cluster, model::Ledger::Kind kind,
                   const std::function<void(json::object&)>& change) {
  for (int attempt = 1;; ++attempt) {
    const auto written = context.try_read(cluster).and_then([&](const auto& view) {
      model::Ledger ledger = kind == model::Ledger::Kind::kOperation ? view->operation : view->backups;
      change(ledger.document);
      return context.wait(context.store(cluster).write_ledger(kind, std::move(ledger), context.store_timeout()));
    });
    if (written) return;
    if (attempt == 5) throw Failure{"the store takes no note of this: " + written.error().what};
    context.sleep_for(attempt * 100ms);
  }
}

}  // namespace matriarch::ctl
