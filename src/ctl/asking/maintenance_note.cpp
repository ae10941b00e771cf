#include "ctl/asking/maintenance_note.hpp"

#include "client/actor.hpp"
#include "ctl/asking/durations.hpp"
#include "model/timestamp.hpp"

namespace matriarch::ctl {

void AnnouncedMaintenance::add_to(Arguments& arguments) {
  arguments.option("--for", duration, "End by itself after this time: 90s, 30min, 2h", "DURATION")
      .option("--reason", reason, "What is done, for the others who look");
}

boost::json::object AnnouncedMaintenance::note(Context& context, const Arguments& arguments) const {
  boost::json::object note{{"by", client::actor_in([&](const char* name) { return settings::variable(context.environment(), name); })}};
  const auto limit = duration_of(arguments, "--for", duration, model::Milliseconds(0));
  if (duration && limit.count() == 0) arguments.fail("Invalid value for '--for': it must be longer than nothing.");
  if (duration) note["until"] = model::format_timestamp(std::chrono::floor<std::chrono::seconds>(context.wall_now()) + std::chrono::ceil<std::chrono::seconds>(limit));
  if (reason) note["reason"] = *reason;
  boost::system::error_code error;
  (void)boost::json::parse(boost::json::serialize(boost::json::string(reason.value_or(""))), error);
  if (error) arguments.fail("Invalid value for '--reason': it is not UTF-8.");
  return note;
}

}  // namespace matriarch::ctl
