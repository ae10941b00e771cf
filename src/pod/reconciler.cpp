// Compares the values with the actual state, periodically and whenever a watched object changes.
#include <unistd.h>

#include <csignal>
#include <thread>

#include "checks/operation.hpp"
#include "model/backoff.hpp"
#include "model/json_fields.hpp"
#include "pod/application.hpp"
#include "pod/backups.hpp"
#include "pod/certificates.hpp"
#include "pod/founding.hpp"
#include "pod/membership.hpp"
#include "pod/passwords.hpp"
#include "pod/poolers.hpp"
#include "pod/programs.hpp"
#include "pod/shared_configuration.hpp"
#include "pod/start.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"

namespace matriarch::pod {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr const char* kTroubleFile = "/run/matriarch/values-trouble";
constexpr auto kAtRest = 30s, kAfterNews = 2s;
constexpr int kLooksAfterNews = 5;  // members report a pending restart shortly after the change

// A failed restart must not be retried at once, because each attempt takes a standby out of service for a moment.
class Retries {
 public:
  // During the backoff, throws the last failure again. A change of the values ends the backoff.
  void run(const std::string& values, const std::function<void()>& work) {
    if (std::exchange(values_, values) != values) until_ = Clock::now() + backoff_.after(true);
    if (Clock::now() >= until_) {
      failure_ = failure_of(work);
      until_ = Clock::now() + backoff_.after(failure_.empty());
    }
    if (!failure_.empty()) throw Failure(failure_);
  }

 private:
  std::string values_, failure_;
  model::Backoff backoff_{10s, 30min};
  Clock::time_point until_;
};

class Reconciler {
 public:
  void run() {
    for (int looks = kLooksAfterNews; !must_start_anew_;) {
      const Words before = std::exchange(troubles_, {});
      attempt([&] { look(); });
      for (const std::string& trouble : operations::without(troubles_, before)) say(trouble);
      if (troubles_ != before)
        must(system::write_atomically(kTroubleFile, fmt::format("{}", fmt::join(troubles_, "; "))));
      const bool is_busy = looks > 0 || own_passwords().phase != PasswordChange::kDone;
      looks = await_news(is_busy ? kAfterNews : kAtRest) ? kLooksAfterNews : std::max(looks - 1, 0);
    }
    say("restarting this node");
    ::kill(agent_, SIGTERM);
  }

 private:
  bool await_news(std::chrono::seconds limit) {
    for (const auto end = Clock::now() + limit; Clock::now() < end && !must_start_anew_;) {
      must_start_anew_ = is_recovery_requested();
      if (pod_.api.await_change(1s)) return true;
    }
    return false;
  }

  // Records a failure and continues, so that one failure does not block the other work.
  void attempt(const std::function<void()>& work) {
    std::string failure = failure_of(work);
    if (!failure.empty() && !operations::has(troubles_, failure)) troubles_.push_back(std::move(failure));
  }

  // Sleeps, because the agent and its store do not report when they have read the files.
  void reload() const {
    ::kill(agent_, SIGHUP);
    std::this_thread::sleep_for(2s);
  }

  void look() {
    attempt([&] { follow_passwords(pod_, true, [&] { reload(); }); });
    attempt([&] {
      if (follow_certificates(pod_)) reload();
    });
    attempt([&] {
      if (follow_poolers(pod_)) reload();
    });
    attempt([&] { keep_owners_password(pod_); });
    const model::Settings settings = own_settings();
    if (!is_member(settings)) return look_as_stranger(settings);
    must_start_anew_ = is_of_retired_store(pod_, settings) || lacks_founding_conditions(settings);
    if (label_of(pod_.api.get("pods", pod_.name), "role") == "primary") look_as_primary(settings);
  }

  // True if a newly founded store has no database yet and waits for a restore that the values no longer ask for.
  bool lacks_founding_conditions(const model::Settings& settings) {
    return !has_data(settings) && !written_node_file().contains("bootstrap") && pending_restore(pod_).empty() &&
           !pod_.cluster()->initialize;
  }

  void look_as_stranger(const model::Settings& settings) {
    const std::string conditions = conditions_of_founding(pod_);
    must_start_anew_ = conditions != read_own(kConditionsFile);
    if (must_start_anew_) return object_to_founding("the values have changed, so this Pod is restarting");
    if (!objection_to_founding().empty()) object_to_founding(why_not_to_found(pod_, settings));
  }

  void look_as_primary(const model::Settings& settings) {
    const auto cluster = pod_.cluster();
    const model::Member* leader = cluster->leader_member();
    if (leader == nullptr || leader->name.text != pod_.name || !leader->is_running() || !cluster->config) return;
    if (checks::read_operation(cluster->operation.document).state == checks::OperationNote::State::kRunning) return;
    attempt([&] {
      note_major_version(pod_, settings);
      note_certificate(pod_, *cluster);
      note_for_founding(pod_, *cluster);
    });
    if (leader->role == "primary") {
      attempt([&] { store_passwords(pod_); });
      attempt([&] { follow_application(pod_, settings); });
      attempt([&] { remove_surplus_poolers(pod_, *cluster); });
    }
    attempt([&] { remove_departed(*cluster); });
    attempt([&] { apply_configuration(pod_, *cluster); });
    const Values values = pod_.values();
    const std::string wanted = json::serialize(model::encode(values));
    attempt([&] {
      if (!needs_restart(pod_, *cluster)) return;
      require_quiet(*cluster, "a restart");
      restarts_.run(wanted, [&] { restart_for_values(pod_, *cluster); });
    });
    attempt([&] {
      if (!needs_backup_setup(pod_, *cluster)) return;
      if (!has_backups(*cluster)) require_quiet(*cluster, "the backup setup");  // it may restart the members
      const std::string keys = values.backup.secret.empty() ? "" : pod_.api.secret(values.backup.secret).version;
      backups_.run(wanted + keys, [&] { set_up_backups(pod_); });
    });
  }

  void require_quiet(const model::Cluster& cluster, std::string_view what) {
    const json::object set = pod_.api.get("statefulsets", pod_.release);
    if (model::flag_at(cluster.configuration(), "pause"))
      throw Failure(fmt::format("{} is waiting for the cluster's pause to end", what));
    if (!all_serve(pod_, cluster) ||
        model::text_by_path(set, "status.currentRevision") != model::text_by_path(set, "status.updateRevision"))
      throw Failure(fmt::format("{} is waiting until all Pods are updated and streaming", what));
  }

  // Removes the members whose Pods terminated before they could leave.
  void remove_departed(const model::Cluster& cluster) {
    for (const auto& [name, entry] : cluster.roster.entries) {
      if (!entry.is_removed() && !cluster.members.contains(name) && pod_.is_surplus(name.text) &&
          !pod_.api.exists("pods", name.text))
        Pod::command({"member", "remove", name.text, "--force"});
    }
  }

  // Our parent is the reaper that the agent has started (system/reaper.hpp).
  const pid_t agent_ = system::process_stat(::getppid()).value().parent;
  Pod pod_;
  Words troubles_{""};
  Retries restarts_, backups_;
  bool must_start_anew_ = false;
};

}  // namespace

void follow_values() {
  Reconciler().run();
}

std::string trouble_with_values() {
  return system::read_file(kTroubleFile, 1U << 16U).value_or("");
}

}  // namespace matriarch::pod
