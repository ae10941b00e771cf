// An application's database and owner, and the Secret RELEASE-app that leads there.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// On the primary. Nothing is ever dropped, and a role that somebody else has made keeps its password.
void follow_application(Pod& pod, const model::Settings& settings);

}  // namespace matriarch::pod
