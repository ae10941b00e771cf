// How a watcher tells what it has found.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Replaces that topic in node().troubles. A change of the member's fitness is an event, and makes the rules look.
void note_troubles(LocalServer& local, model::Topic topic, model::Troubles found);

// Why the server does not run, or receives no WAL. One that says nothing ends the one before.
void note_complaint(LocalServer& local, model::Trouble complaint);

}  // namespace matriarch::postgres
