// The application's database and owner, and the Secret RELEASE-app with its connection details.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// Runs on the primary. Nothing is ever dropped, and a role that the user has created keeps its password.
void follow_application(Pod& pod, const model::Settings& settings);

// Runs on every Pod and saves the password on its volume, so that deleting the Secret does not lock running
// applications out.
void keep_owners_password(Pod& pod);

}  // namespace matriarch::pod
