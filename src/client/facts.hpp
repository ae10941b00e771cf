// Gathers what can be known of a cluster right now: the store's view and every member's own answer.
#pragma once

#include <string>

#include "checks/facts.hpp"
#include "client/client.hpp"

namespace matriarch::client {

using checks::Answered;
using checks::Facts;
using checks::MemberFacts;
using checks::read_answer;

// The node of the configuration, for when the store says nothing of anybody; empty when the configuration is of no node.
model::Cluster only_this_node(const model::Settings& settings);

// Adds the embedded store's members and the lost ones to facts that have the cluster. Without a way to the store these APIs are asked.
void gather_membership(Client& context, Facts& facts, const std::vector<std::string>& api_urls, model::Milliseconds timeout);

// Only what these members answer; the store is not read.
Facts ask_without_store(Client& context, const std::string& cluster_name, model::Cluster members, model::Milliseconds timeout);

// Reads the store, then asks all members at once. Never throws for what does not answer.
Facts gather(Client& context, const std::string& cluster_name, model::Milliseconds probe_timeout);

// Asks again, with the login, each member that has told of sessions without their users and applications. No other
// member gets the password.
void add_session_details(Client& context, Facts& facts, model::Milliseconds timeout);

}  // namespace matriarch::client
