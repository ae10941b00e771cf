// A node's side of `migrate finish`, when that command sets up credentials for the API
// (setup/migration/first_login.hpp).
#pragma once

#include "model/settings.hpp"
#include "node_files/own_files.hpp"
#include "settings/local.hpp"

namespace matriarch::node {

// This node's file with `login` as its restapi.authentication. Writes nothing. The error says why the credentials
// cannot be added.
model::Result<node_files::FileTexts> file_with_api_login(const settings::LocalSource& source,
                                                         const model::Settings& settings,
                                                         const model::Credentials& login);

bool has_api_login(const model::Settings& settings, const model::Credentials& login);

// {"unguarded", "has_it", "demands_it", "obstacle"}. Reads the node's file.
boost::json::object describe_api_login(const settings::LocalSource& source, const model::Settings& settings,
                                       const model::Credentials& login);

}  // namespace matriarch::node
