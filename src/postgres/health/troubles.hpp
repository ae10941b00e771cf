// How a watcher reports what it has found.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Replaces that topic in node().troubles. A change of the member's fitness is an event, and triggers the rules.
void note_troubles(LocalServer& local, model::Topic topic, model::Troubles found);

// Why the server is not running, or receives no WAL. A complaint with an empty text clears the previous one.
void note_complaint(LocalServer& local, model::Trouble complaint);

}  // namespace matriarch::postgres
