// Masks passwords inside texts that people without credentials may read: the log, events, a node's status.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <string_view>

namespace matriarch::model {

// Goes by the name's ending, in any case: PGPASSWORD, ldapbindpasswd, radiussecrets, --repo1-cipher-pass,
// AWS_SECRET_ACCESS_KEY.
bool names_a_secret(std::string_view name);

// "***" in place of what follows such a name (NAME=VALUE, --NAME VALUE), of the credentials in a URL, and of the
// passwords of sshpass and curl. The shell, libpq and pg_hba.conf quote differently, and may be nested, so a value with
// quotes is masked to the end of its line. Takes linear time.
std::string without_secrets(std::string_view text);

// Whether one of these options of a tool has such a name, or such a text as its value.
bool has_secrets(const boost::json::object& options);

// without_secrets() for every string in the document.
boost::json::object without_secrets_in(boost::json::object document);

}  // namespace matriarch::model
