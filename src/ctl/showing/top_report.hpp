// What `top` prints. Pure.
#pragma once

#include <span>
#include <string>

#include "client/activity.hpp"
#include "ctl/showing/screen.hpp"

namespace matriarch::ctl {

// `command`: how this `top` was called, for the line that ends a session. With a width or height, it fits the screen.
std::string top_text(const checks::Facts& facts, std::span<const client::MemberActivity> members,
                     const std::string& command, const Screen& screen);

// "members" and "ways_in" of the schema matriarch.top/1.
void add_top(const checks::Facts& facts, std::span<const client::MemberActivity> members,
             boost::json::object& document);

}  // namespace matriarch::ctl
