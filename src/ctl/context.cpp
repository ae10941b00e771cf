#include "ctl/context.hpp"

#include <fmt/format.h>
#include <fmt/ostream.h>
#include <unistd.h>

#include "ctl/asking/interrupt.hpp"
#include "model/json_text.hpp"
#include "model/timestamp.hpp"

namespace matriarch::ctl {

Context::Context(std::string program, const World& world, Streams streams, client::GlobalOptions options,
                 const setup::LocalServers& local_servers)
    : Client(std::move(program), world, std::move(options), at_terminal_of(this)),
      streams_(streams),
      prompt_(streams),
      local_servers_(local_servers) {}

client::Operator Context::at_terminal_of(Context* context) {
  return {.hears_outcome = [context](const std::string& text) { (context->out() << text << '\n').flush(); },
          .hears_progress = [context](const std::string& text) { (context->progress() << text << '\n').flush(); },
          .hears_caution =
              [context](const std::string& text) {
                context->out().flush();
                (context->streams_.err << text << '\n').flush();
              },
          .confirms = [context](const std::string& question) { return context->prompt_.confirm(question); },
          .hears_if_interrupted = say_on_interrupt};
}

void Context::begin(const Command& command) {
  row_ = &command;
  answers_in_json_ = false;
}

void Context::require_root() const {
  if (::geteuid() != 0)
    throw Failure{
        fmt::format("`{}` must be run as root, because it writes to /etc/matriarch and controls a service", command())};
}

void Context::answer_in_json(UsageError instead_of_asking) {
  answers_in_json_ = true;
  prompt_.refuse(std::move(instead_of_asking));
}

void Context::print_json(const boost::json::value& document) {
  fmt::print(streams_.out, "{}\n", model::write_json(document, model::JsonSpacing::kSpaced));
}

boost::json::object Context::begin_document(std::string_view kind, const std::string& cluster) const {
  return {{"schema", fmt::format("matriarch.{}/1", kind)},
          {"generated_at", model::format_timestamp(wall_now())},
          {"cluster", cluster}};
}

}  // namespace matriarch::ctl
