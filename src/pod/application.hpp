// An application's database and owner, and the Secret RELEASE-app that leads there.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// On the primary. Nothing is ever dropped, and a role that somebody else has made keeps its password.
void follow_application(Pod& pod, const model::Settings& settings);

// On every Pod, onto its volume: a Secret that was deleted must not shut running applications out.
void keep_owners_password(Pod& pod);

}  // namespace matriarch::pod
