// hash-password: hashes a password for `matriarch.users`.
#include <unistd.h>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "net/scrypt.hpp"

namespace matriarch::ctl {

int run_hash_password(Context& context, Words words) {
  Arguments arguments(
      context, "",
      "Print the hash of a password for matriarch.users. The password is prompted for, or read from standard input");
  arguments.parse(std::move(words));
  const Streams& streams = context.streams();
  const bool is_typed = streams.owns_process && ::isatty(STDIN_FILENO) != 0;
  std::ostream nowhere(nullptr);
  const Prompt prompt(
      {.in = streams.in, .out = is_typed ? streams.err : nowhere, .err = streams.err, .owns_process = is_typed});
  const std::string password = prompt.secret("Password");
  if (password.empty()) throw Failure{"the password is empty"};
  if (is_typed && prompt.secret("Repeat password") != password) throw Failure{"the passwords do not match"};
  const auto hash = net::hash_password(password);
  if (!hash) throw Failure{"OpenSSL does not provide scrypt on this host. It may be running in FIPS mode"};
  if (context.answers_in_json()) {
    context.print_json(boost::json::object{{"password", *hash}});
  } else {
    context.out() << *hash << "\n";
  }
  return 0;
}

}  // namespace matriarch::ctl
