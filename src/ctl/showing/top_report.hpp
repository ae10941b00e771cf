// What `top` prints. Pure.
#pragma once

#include <span>
#include <string>

#include "client/activity.hpp"
#include "ctl/showing/screen.hpp"

namespace matriarch::ctl {

// `command` is how this `top` was called, for the line that terminates a session. If the screen has a width or height,
// the text fits it.
std::string top_text(const checks::Facts& facts, std::span<const client::MemberActivity> members,
                     const std::string& command, const Screen& screen);

// "members" and "ways_in" of the schema matriarch.top/1.
void add_top(const checks::Facts& facts, std::span<const client::MemberActivity> members,
             boost::json::object& document);

}  // namespace matriarch::ctl
