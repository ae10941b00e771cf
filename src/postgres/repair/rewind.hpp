// A data directory that went another way than the leader's, turned back by pg_rewind.
#pragma once

#include <string_view>

#include "postgres/site.hpp"

namespace matriarch::postgres {

// pg_rewind against a healthy primary. Error `impossible`: it failed although the source is fine, or can never work. Data that
// was half rewritten is gone then; data that was not is as before.
asio::awaitable<Outcome> rewind_data(std::shared_ptr<Site> site, ports::Source source);

// Of what pg_rewind says with --progress: the last line before it changes the first file, in PostgreSQL 12 to 18 (pg_rewind.c). What
// comes before, also "rewinding from last common checkpoint", reads only.
bool is_point_of_no_return(std::string_view line);

asio::awaitable<bool> an_earlier_rewind_did_not_end(Site& site);

}  // namespace matriarch::postgres
