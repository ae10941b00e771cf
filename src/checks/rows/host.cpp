// Checks that the hosts are ready for production. The members measure (checks/measurements.hpp), and these checks judge
// the results.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "checks/measurements.hpp"
#include "checks/operation.hpp"
#include "checks/rows/rows.hpp"
#include "checks/words.hpp"
#include "model/timestamp.hpp"

namespace matriarch::checks {
namespace {

Finding unexamined(const MemberFacts& member, std::string why) {
  if (!member.live.there) return excused(member.name, "is unreachable");
  if (!member.live.is_matriarch) return excused(member.name, "runs Patroni");
  return not_known(member.name, std::move(why));
}

// `trouble` returns the text of a finding, or an empty one.
template <typename T>
Find by_measurement(Measured<T> Measurements::* part,
                    std::string (*trouble)(const Look&, const MemberFacts&, const T&)) {
  return [=](const Look& look) {
    Findings all;
    if (look.facts.members.empty() || !look.facts.store_answered())
      all.push_back(excused("", "the list of members is unavailable"));
    for (const MemberFacts& member : look.facts.members) {
      const Measured<T> measured = member.examination.measurements().*part;
      if (const std::string& error = member.examination.error; !error.empty() || !measured) {
        all.push_back(unexamined(member, error.empty() ? "did not report this measurement" : error));
        continue;
      }
      for (const T& one : *measured) {
        if (one.error)
          all.push_back(unexamined(member, *one.error));
        else if (std::string text = trouble(look, member, one); !text.empty())
          all.push_back({member.name, std::move(text)});
      }
    }
    return all;
  };
}

std::string told_trouble(const Look&, const MemberFacts&, const HostTrouble& measured) {
  return measured.trouble;
}

// A quarter of the ttl is the limit because an election and a promotion wait for several fsyncs, one after the other.
std::string fsync_is_slow(const Look& look, const MemberFacts&, const FsyncTime& disk) {
  const auto ttl = static_cast<double>(look.dynamic.timing.ttl.count());
  if (disk.longest_ms <= ttl / 4) return {};
  return fmt::format("needs up to {:.0f} ms for an fsync in {}, which is more than a quarter of ttl ({:g} s)",
                     disk.longest_ms, disk.directory, ttl / 1000);
}

Findings clocks_differ(const Look& look) {
  constexpr model::Milliseconds kTolerated{1'000};
  const MemberFacts* leader = look.facts.leader();
  const bool by_leader = leader != nullptr && leader->examination.clock;
  const auto reference = by_leader ? *leader->examination.clock : Examination::ClockOffset{};
  if (look.facts.members.empty()) return {excused("", "the list of members is unavailable")};
  Findings findings;
  for (const MemberFacts& member : look.facts.members) {
    const auto& clock = member.examination.clock;
    if (!clock) {
      findings.push_back(unexamined(member, "did not report its time"));
      continue;
    }
    const auto ahead = clock->least - reference.most, behind = reference.least - clock->most;
    if (std::max(ahead, behind) <= kTolerated) continue;
    findings.push_back(
        {member.name, fmt::format("has a clock that is {:.1f} s {} that of {}",
                                  std::chrono::duration<double>(std::max(ahead, behind)).count(),
                                  ahead > behind ? "ahead of" : "behind", by_leader ? leader->name : "this host")});
  }
  return findings;
}

// The notice period is at most a quarter of a certificate's lifetime, because a short-lived certificate is renewed by a
// program, usually after two thirds of its lifetime.
std::string certificate_needs_renewal(const Look& look, const MemberFacts&, const CertificateFile& certificate) {
  const auto begins = model::parse_timestamp(certificate.begins.value_or("")),
             ends = model::parse_timestamp(certificate.ends.value_or(""));
  if (!begins || !ends) return "cannot read a certificate in " + certificate.file;
  const auto notice = std::min<model::WallTime::duration>(std::chrono::days{30}, (*ends - *begins) / 4);
  if (*begins <= look.facts.at && look.facts.at < *ends - notice) return {};
  return fmt::format("has a certificate ({}) that is valid only from {} to {}", certificate.file,
                     certificate.begins.value_or(""), certificate.ends.value_or(""));
}

std::string overcommits_memory(const Look&, const MemberFacts&, const KernelMemory& kernel) {
  const std::string& mode = kernel.overcommit_memory;
  return mode == "2" ? ""
                     : fmt::format(
                           "has vm.overcommit_memory = {}: if memory runs out, the OOM killer ends a backend and "
                           "PostgreSQL restarts",
                           mode);
}

std::string hba_line_is_open(const Look&, const MemberFacts&, const HbaLine& line) {
  const std::string &type = line.type, &address = line.address, &method = line.method;
  const bool is_anywhere =
      address == "all" || address.ends_with("/0") || address.ends_with("/0.0.0.0") || address.ends_with("/::");
  const bool is_this_host =
      address.starts_with("127.") || address.starts_with("::1/") || address == "localhost" || address == "samehost";
  if (!type.starts_with("host") || method == "reject" || (is_this_host && !is_anywhere)) return {};
  const bool is_encrypted = type == "hostssl" || type == "hostgssenc";
  const auto lets_in = [&](std::string_view how) {
    return fmt::format("accepts connections from {} {} (pg_hba, line {})", is_anywhere ? "any address" : address, how,
                       line.line);
  };
  if (method == "trust" && !line.options.contains("clientcert=")) return lets_in("without a password");
  if (method == "password" && !is_encrypted) return lets_in("with a clear-text password");
  return is_anywhere && !is_encrypted ? lets_in("without TLS") : "";
}

std::string keeps_no_wal(const Look& look, const MemberFacts& member, const WalKeeping& archive) {
  if (look.facts.leader() != nullptr && !look.facts.leads(member)) return {};
  return archive.archives || archive.streams
             ? ""
             : "does not archive WAL: a standby is not a backup, because it also replays DROP TABLE";
}

// An operation in progress needs its directories.
std::string is_left_over(const Look& look, const MemberFacts&, const Leftover& left) {
  if (read_operation(look.facts.cluster.operation.document).is_under_way()) return {};
  if (left.bytes == 0 && !left.is_partial) return {};
  return fmt::format("has {}{} of leftover files in {}", left.is_partial ? "at least " : "", bytes_text(left.bytes),
                     left.path);
}

std::string machine_of(const Look&, const MemberFacts&, const KernelBoot& machine) {
  return machine.boot_id;
}

// by_measurement returns each member's boot id as the text of a finding. Members with the same one share a machine.
Findings share_a_failure_domain(const Look& look) {
  const auto& members = look.facts.members;
  Findings findings;
  std::map<std::string, std::vector<std::string>> machines;
  for (Finding& one : by_measurement(&Measurements::machine, machine_of)(look)) {
    if (one.kind == Finding::Kind::kFailed)
      machines[one.text].push_back(one.member);
    else
      findings.push_back(std::move(one));
  }
  for (const auto& [machine, names] : machines) {
    if (names.size() > 1)
      findings.push_back({.text = fmt::format("{} run on the same machine", fmt::join(names, ", "))});
  }
  if (!look.facts.store_answered() || !look.facts.lost.empty()) return findings;
  if (members.size() == 1) return {{members.front().name, "is the only member"}};
  // Use the most specific tag that all members have: a site may have several zones.
  for (const char* tag : {"zone", "site"}) {
    std::set<std::string> places;
    for (const MemberFacts& member : members) places.insert(member.stored.tags.text(tag));
    if (places.contains("")) continue;
    if (places.size() == 1) findings.push_back({.text = fmt::format("all members are in {} {}", tag, *places.begin())});
    break;
  }
  return findings;
}

}  // namespace

std::vector<Check> host_rows() {
  std::vector<Check> rows{
      {"cannot_start", Verdict::kRisk,
       "each node's systemd unit, configuration file, programs, data directory and ports",
       "A node would not start, or its PostgreSQL would start outside Matriarch's control.",
       Step{"fix this before the node's next start"}.on_member(), by_measurement(&Measurements::start, told_trouble)},
      {"port_closed",
       Verdict::kRisk,
       "connections from each member to the others",
       "A member cannot reach a port of another member.",
       {"if that host is up, allow connections from {member} to the port",
        "check the firewall, and the listen and connect_address settings"},
       by_measurement(&Measurements::ports, told_trouble)},
      {"api_unguarded",
       Verdict::kRisk,
       "access to each REST API",
       "The REST API allows changes to the cluster without authentication.",
       {"set restapi.authentication in every node's configuration file, and reload"},
       by_measurement(&Measurements::api, told_trouble)},
      {"hba_open",
       Verdict::kWarn,
       "each server's pg_hba",
       "Other hosts can connect without a password, or without TLS.",
       {"change that line to hostssl and scram-sha-256, and restrict it to your own networks"},
       by_measurement(&Measurements::hba, hba_line_is_open)},
      {"parameter_ignored", Verdict::kWarn, "the names and values of each node's parameters",
       "PostgreSQL does not accept a configured parameter.",
       Step{"correct the parameter in the node's configuration file, and reload",
            "or use edit-config, if it is in the dynamic configuration"}
           .on_member(),
       by_measurement(&Measurements::parameters, told_trouble)},
      {"fsync_slow",
       Verdict::kWarn,
       "fsync times on the disks of the WAL and the store",
       "An fsync takes more than a quarter of ttl.",
       {"give {member} a faster disk, or raise ttl"},
       by_measurement(&Measurements::fsync, fsync_is_slow)},
      {"clocks_differ",
       Verdict::kWarn,
       "each member's clock",
       "The members' clocks differ by more than a second.",
       {"on every host: timedatectl set-ntp true", "schedules and the order of events depend on the clocks"},
       clocks_differ},
      {"certificate_renewal", Verdict::kWarn, "the certificates of the REST API, the store and PostgreSQL",
       "A certificate expires within a month, or is not valid.",
       Step::command("{matriarch} tls renew", "or replace the certificate, if you supplied it").on_member(),
       by_measurement(&Measurements::certificates, certificate_needs_renewal)},
      {"no_watchdog",
       Verdict::kWarn,
       "each host's watchdog device",
       "No watchdog would reset a primary whose host hangs.",
       {"give the service a watchdog device on every host", "/usr/share/doc/matriarch/watchdog.md"},
       by_measurement(&Measurements::watchdog, told_trouble)},
      {"memory_overcommit",
       Verdict::kWarn,
       "vm.overcommit_memory",
       "The kernel's OOM killer may end PostgreSQL processes.",
       {"set vm.overcommit_memory = 2 in /etc/sysctl.d",
        "with a vm.overcommit_ratio that suits the host's memory and swap"},
       by_measurement(&Measurements::memory, overcommits_memory)},
      {"no_backup", Verdict::kWarn, "the primary's archiver and WAL receivers",
       "WAL is not archived, so point-in-time recovery is impossible.",
       Step::command("{matriarch} backup setup --help", "/usr/share/doc/matriarch/backups.md"),
       by_measurement(&Measurements::backup, keeps_no_wal)},
      {"leftover_data", Verdict::kWarn, "the directories next to each member's data directory",
       "A restore, upgrade or base backup has left files behind.",
       Step{"remove the directory once you no longer need it",
            "not during a reinit or a restore test; see /usr/share/doc/matriarch/reference/recovery.md"}
           .on_member(),
       by_measurement(&Measurements::leftovers, is_left_over)},
      {"one_failure_domain",
       Verdict::kWarn,
       "each member's machine, and its zone and site tags",
       "A single failure would take down several members, or the only member.",
       {"run three members in independent failure domains", "/usr/share/doc/matriarch/members.md"},
       share_a_failure_domain},
  };
  for (Check& row : rows) row.depth = Depth::kDoctor;
  // This check needs no measurement, so `status` runs it too.
  rows.push_back({"history_not_kept", Verdict::kWarn,
                  "each member's last write of its events and configuration history",
                  "A member cannot write its event log to disk, and will lose it when its agent stops.",
                  Step{"give the service's user write access to that directory",
                       "or set matriarch.history_dir to another directory, and restart the service"}
                      .on_member(),
                  by_probe("history_not_kept")});
  return rows;
}

}  // namespace matriarch::checks
