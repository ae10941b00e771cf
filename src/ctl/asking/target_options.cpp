#include "ctl/asking/target_options.hpp"

#include <boost/algorithm/string.hpp>

#include "ctl/asking/schedule_time.hpp"
#include "model/names.hpp"
#include "model/quantity.hpp"
#include "model/timestamp.hpp"

namespace matriarch::ctl {
namespace {

using operations::RecoveryTarget;

// A time that is pasted from a mail or a web page may have non-breaking spaces in it.
std::string as_typed(std::string text) {
  for (const char* space : {"\u00A0", "\u202F"}) boost::replace_all(text, space, " ");
  return boost::trim_copy(text);
}

// Accepts the formats of --scheduled, and their counterparts for the past: "-1h", "yesterday 14:00".
model::Result<model::WallTime> read_time(const std::string& text, model::WallTime now) {
  const auto read = [](const std::string& written, model::WallTime then) {
    return parse_schedule(written, then).transform([&](const auto& time) { return time ? time->at : then; });
  };
  if (text.starts_with('-'))
    return read("+" + text.substr(1), now).transform([&](model::WallTime ahead) { return now - (ahead - now); });
  if (boost::icontains(text, "yesterday"))
    return read(boost::ireplace_first_copy(text, "yesterday", "today"), now - std::chrono::days(1));
  return read(text, now);
}

bool is_meant_as_time(const std::string& text) {
  constexpr std::array kDays{"mon", "tue", "wed", "thu", "fri", "sat", "sun", "today", "yesterday"};
  const bool names_a_day = std::ranges::any_of(kDays, [&](const char* day) { return boost::istarts_with(text, day); });
  return text.find_first_of("0123456789+-@") == 0 || (names_a_day && text.contains(':'));
}

RecoveryTarget restore_point(const std::string& name, const Arguments& arguments) {
  if (name.empty() || name.size() > 63)
    arguments.fail(fmt::format("'{}' is not a valid restore point name: it must be 1 to 63 bytes long", name));
  return {"name", name};
}

RecoveryTarget read_end(const std::string& written, model::WallTime now, const Arguments& arguments) {
  const std::string text = as_typed(written);
  if (text.empty()) arguments.fail("--to must not be empty");
  if (const auto lsn = model::parse_lsn(text)) return {"lsn", model::format_lsn(*lsn)};
  const auto time = read_time(text, now);
  if (time && *time > now)
    arguments.fail(
        fmt::format("'{}' is in the future (interpreted as {})", text, model::format_timestamp(*time, {}, ' ')));
  if (time) return {"time", model::format_timestamp(*time, {}, ' ')};
  if (is_meant_as_time(text))
    arguments.fail(
        fmt::format("'{}' is not a valid time: {}. Use a form such as '2030-05-29 14:32:00+02' or -1h30m. If it is the "
                    "name of a restore point, use --to-name",
                    text, time.error()));
  return restore_point(written, arguments);
}

}  // namespace

void TargetOptions::add_to(Arguments& arguments) {
  arguments
      .option("--to", to, "Recovery target: a time ('2030-05-29 14:32+02', '14:32', -1h), an LSN, or a restore point",
              "TARGET")
      .option("--to-name", name, "Recovery target: a restore point, even if its name looks like a time or an LSN",
              "NAME")
      .option("--timeline", timeline, "Timeline to recover along (default: the cluster's timeline at the target)",
              "NUMBER")
      .option("--backup", backup, "Backup to restore (default: the newest usable backup before the target)", "LABEL");
}

RecoveryTarget TargetOptions::read(model::WallTime now, const Arguments& arguments) const {
  if (to && name) arguments.fail("--to cannot be used with --to-name");
  if (to_end && (to || name)) arguments.fail("--to-end cannot be used with --to or --to-name");
  RecoveryTarget target = to     ? read_end(*to, now, arguments)
                          : name ? restore_point(*name, arguments)
                                 : RecoveryTarget();
  if (backup) target.of_backup = as_typed(*backup);
  if (!timeline) return target;
  const auto number = model::parse_integer(*timeline);
  if (number < 1 || number > UINT32_MAX)
    arguments.fail(fmt::format("--timeline must be a timeline number, as shown by `backup list`, not '{}'", *timeline));
  target.on_timeline = static_cast<std::uint32_t>(*number);
  return target;
}

}  // namespace matriarch::ctl
