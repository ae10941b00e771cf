#include "ctl/asking/maintenance_note.hpp"

#include "client/actor.hpp"
#include "ctl/asking/durations.hpp"
#include "model/timestamp.hpp"

namespace matriarch::ctl {

void AnnouncedMaintenance::add_to(Arguments& arguments) {
  arguments.option("--for", duration, "End automatically after this time, such as 90s, 30min or 2h", "DURATION")
      .option("--reason", reason, "Reason to show to other operators");
}

boost::json::object AnnouncedMaintenance::note(Context& context, const Arguments& arguments) const {
  boost::json::object note{{"by", client::actor_in([&](const char* name) { return settings::variable(context.environment(), name); })}};
  const auto limit = duration_of(arguments, "--for", duration, model::Milliseconds(0));
  if (duration && limit.count() == 0) arguments.fail("Invalid value for '--for': it must be greater than zero.");
  if (duration) note["until"] = model::format_timestamp(std::chrono::floor<std::chrono::seconds>(context.wall_now()) + std::chrono::ceil<std::chrono::seconds>(limit));
  if (reason) note["reason"] = *reason;
  boost::system::error_code error;
  (void)boost::json::parse(boost::json::serialize(boost::json::string(reason.value_or(""))), error);
  if (error) arguments.fail("Invalid value for '--reason': it is not valid UTF-8.");
  return note;
}

}  // namespace matriarch::ctl
