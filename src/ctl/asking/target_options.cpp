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

// What --scheduled reads, and its forms for the past: "-1h", "yesterday 14:00".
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
    arguments.fail(fmt::format("'{}' is no name of a restore point, which has 1 to 63 bytes", name));
  return {"name", name};
}

RecoveryTarget read_end(const std::string& written, model::WallTime now, const Arguments& arguments) {
  const std::string text = as_typed(written);
  if (text.empty()) arguments.fail("--to is empty");
  if (const auto lsn = model::parse_lsn(text)) return {"lsn", model::format_lsn(*lsn)};
  const auto time = read_time(text, now);
  if (time && *time > now)
    arguments.fail(
        fmt::format("'{}' is in the future: it is read as {}", text, model::format_timestamp(*time, {}, ' ')));
  if (time) return {"time", model::format_timestamp(*time, {}, ' ')};
  if (is_meant_as_time(text))
    arguments.fail(fmt::format(
        "'{}' is no time as in '2030-05-29 14:32:00+02' or -1h30m: {}. For a restore point of that name, use --to-name",
        text, time.error()));
  return restore_point(written, arguments);
}

}  // namespace

void TargetOptions::add_to(Arguments& arguments) {
  arguments
      .option("--to", to, "A time ('2030-05-29 14:32+02', '14:32', -1h), an LSN, or the name of a restore point",
              "TARGET")
      .option("--to-name", name, "The name of a restore point, whatever it looks like", "NAME")
      .option("--timeline", timeline, "Follow this timeline (default: the one that the cluster was on at the target)",
              "NUMBER")
      .option("--backup", backup, "Begin with this backup (default: the newest sound one before the target)", "LABEL");
}

RecoveryTarget TargetOptions::read(model::WallTime now, const Arguments& arguments) const {
  if (to && name) arguments.fail("--to does not go with --to-name");
  if (to_end && (to || name)) arguments.fail("--to-end does not go with another target");
  RecoveryTarget target = to     ? read_end(*to, now, arguments)
                          : name ? restore_point(*name, arguments)
                                 : RecoveryTarget();
  if (backup) target.of_backup = as_typed(*backup);
  if (!timeline) return target;
  const auto number = model::parse_integer(*timeline);
  if (number < 1 || number > UINT32_MAX)
    arguments.fail(fmt::format("--timeline wants a number, as `backup list` shows it, and not '{}'", *timeline));
  target.on_timeline = static_cast<std::uint32_t>(*number);
  return target;
}

}  // namespace matriarch::ctl
