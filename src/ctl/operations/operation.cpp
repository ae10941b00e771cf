#include "ctl/operations/operation.hpp"

#include <unistd.h>

#include <boost/asio/ip/host_name.hpp>

#include "ctl/facts.hpp"
#include "ctl/interrupt.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::text_at;

constexpr std::chrono::seconds kOperationBeat{2}, kSilenceOfDeadCommand{8};

Plan::const_iterator step_named(const Plan& plan, std::string_view name) {
  return std::ranges::find(plan, name, &PlannedStep::name);
}

}  // namespace

// A rolling restart that was given up leaves a whole cluster, and is in nobody's way.
Operation::Operation(Context& context, const std::string& cluster, std::string kind)
    : members{context, cluster}, kind_(std::move(kind)), found_(context.read(cluster)->operation.document) {
  if (!found_.contains("members")) return;
  if (text_at(found_, "kind") != kind_)
    throw Failure{fmt::format("{} has not ended. Finish it first: {} {}", text_at(found_, "kind"), context.invocation(),
                              text_at(found_, "command"))};
  record = found_;
  members.primary = text("primary");
  members.api_urls = record.at("members").as_object();
}

bool Operation::has_reached(const Plan& forward, std::string_view name) const {
  return has_begun() && step_named(forward, text(goes_back() ? "turned_at" : "step")) >= step_named(forward, name);
}

void Operation::gather_everybody(const std::string& stand_in) {
  members.context.store(members.cluster);  // says so at once if this user cannot write there
  Members running = stand_in.empty() ? Members::running(members.context, members.cluster)
                                     : Members::present(members.context, members.cluster);
  const Facts facts = gather(members.context, members.cluster, kProbe);
  const model::DynamicSettings dynamic = checks::dynamic_of(facts);
  if (dynamic.pause || !dynamic.maintenance.empty())
    throw Failure{"the cluster is paused, or a member is in maintenance: end that first"};
  if (!facts.lost.empty())
    throw Failure{
        fmt::format("{0} is lost, and could return with the data of before: start it, or run `member remove {0}`",
                    facts.lost.front().name)};
  if (running.primary.empty()) {
    record["without_primary"] = true;
    running.primary = stand_in;
  }
  for (const MemberFacts& member : facts.members) {
    if (record.contains("without_primary")) break;
    if (!running.api_urls.contains(member.name) || !(facts.leads(member) || member.follows_as_meant()))
      throw Failure{member.name + " does not stream, and every member is needed: see `status`"};
  }
  record["primary"] = members.primary = running.primary;
  record["members"] = members.api_urls = running.api_urls;
  record["began"] = members.context.wall_now().time_since_epoch() / std::chrono::seconds(1);
}

void Operation::go_on_without(const Words& names, bool is_rollback) {
  for (const std::string& name : names) {
    if (!has_begun()) throw Failure{"--without is for an operation that has begun"};
    const bool another_leads =
        members.context.read(members.cluster)->leader.value_or(model::LeaderKey{model::MemberName(name)}).name.text !=
        name;
    if (name == members.primary && !is_rollback && !another_leads)
      throw Failure{"without the primary there is only --rollback"};
    if (members.api_urls.size() == 1) throw Failure{"--without: no member would be left"};
    if (members.api_urls.erase(name) == 0)
      throw Failure{fmt::format("--without: {} has no part in this operation, or has been left out already", name)};
    record["members"] = members.api_urls;
    members.say(
        fmt::format("Going on without {0}. Its data must never run again: `member remove {0}`, and empty its host "
                    "before it joins anew.",
                    name));
  }
}

void Operation::show(const Plan& plan) const {
  for (std::size_t i = 0; i < plan.size(); ++i)
    members.say(
        fmt::format("{:2}. {}{}", i + 1, plan[i].says, plan[i].name == text("step") ? "  <- goes on here" : ""));
}

// Safety does not rest on the wait: members and the store refuse the command of before from now on.
void Operation::take_over() {
  const std::string host = boost::asio::ip::host_name();
  const bool has_ended = found_.empty() || found_.contains("stopped") ||
                         (text_at(found_, "host") == host && !system::exists("/proc/" + text_at(found_, "pid")));
  if (!has_ended)
    members.await(kSilenceOfDeadCommand, [&](const model::Cluster& now) { return now.operation.document != found_; });
  record["runner"] = members.runner = random_id();
  record["kind"] = kind_;
  record["host"] = host;
  record["pid"] = std::to_string(::getpid());
  members.beat = [this] {
    if (std::chrono::steady_clock::now() > saved_at_ + kOperationBeat) save();
  };
}

void Operation::save() {
  saved_at_ = std::chrono::steady_clock::now();
  if (members.context.asks_member()) return;
  if (!record.empty()) record["beat_at"] = now_in_seconds(members.context);
  change_ledger(members.context, members.cluster, model::Ledger::Kind::kOperation, [&](json::object& stored) {
    if (text_at(stored, "runner") != members.runner && stored != found_ && stored != record)
      throw Failure{stored.empty() ? "another command has ended this operation"
                                   : fmt::format("{} is under way, by a command on {}", text_at(stored, "kind"),
                                                 text_at(stored, "host"))};
    stored = record;
  });
  found_ = record;
}

void Operation::note(const std::string& says) {
  record["says"] = says;
  save();
}

bool Operation::run(const Plan& plan) {
  if (members.runner.empty()) take_over();
  record.erase("stopped");
  auto step = text("step").empty() ? plan.begin() : step_named(plan, text("step"));
  if (step == plan.end()) throw Failure{"another version of Matriarch has begun this operation: go on with that one"};
  record.erase("way_back");  // it is offered only while a decision is due
  try {
    for (; step != plan.end(); ++step) {
      record["step"] = step->name;
      note(step->says);
      if (plan.size() > 1)
        members.say(fmt::format("{:6.1f} s  {}/{} {}", std::chrono::duration<double>(saved_at_ - began_).count(),
                                step - plan.begin() + 1, plan.size(), step->says));
      step->work();
    }
  } catch (const Waits& waits) {
    record["stopped"] = waits.why;
    record["command"] = kind_ + " --finish";
    record["way_back"] = kind_ + " --rollback";
    save();
    return false;
  } catch (const Failure& failure) {
    record["stopped"] = "it has stopped: " + failure.text.substr(0, failure.text.find('\n'));
    if (const std::string unsaved = failure_in([&] { save(); }); !unsaved.empty() && unsaved != failure.text)
      members.say(unsaved);
    throw;
  }
  record.clear();
  save();
  return true;
}

void Operation::turn_back() {
  if (goes_back()) return;
  record["turned_at"] = text("step");
  record["step"] = "";
  record["command"] = kind_ + " --rollback";
}

void Operation::turn_forward(const std::string& command) {
  record["step"] = text("turned_at");
  record.erase("turned_at");
  record["command"] = command;
}

bool Operation::run(const Plan& forward, std::string_view point_of_no_return, const std::function<Plan()>& back) {
  say_on_interrupt("The operation stands still. The same command goes on with it, and --rollback takes it back.\n");
  std::string cause;
  try {
    try {
      return run(goes_back() ? back() : forward);
    } catch (const FailedHarmlessly& failure) {
      cause = failure.text + "\n";
    } catch (const StepFailed& failure) {
      if (goes_back() || has_reached(forward, point_of_no_return)) throw;
      cause = failure.text + "\n";
    }
    members.say("That has failed. Going back:");
    turn_back();
    run(back());
  } catch (const Failure& failure) {
    throw Failure{
        fmt::format("{}{}\nTo go on: {} {}", cause, failure.text, members.context.invocation(), text("command"))};
  }
  throw Failure{cause + "Everything was taken back, and the cluster serves its data as before"};
}

}  // namespace matriarch::ctl
