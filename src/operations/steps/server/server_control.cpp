#include "operations/steps/server/server_control.hpp"

#include "postgres/files/temporary_file.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::operations {

ServerControl::ServerControl(const Node& node) {
  auto settings = std::make_shared<model::Settings>(node.settings);
  settings->postgresql.before_stop.clear();
  settings->postgresql.callbacks.clear();
  postgres::TemporaryFile::keep_in(node.run_directory);
  ports::Journal& journal = *this;
  local_ =
      std::make_shared<postgres::LocalServer>(io_.get_executor(), settings, journal, launcher_, postgres::ServerLog());
}

ServerControl::~ServerControl() {
  local_->closed = true;
  local_->postmaster.end = {};
  local_->files.close();
  local_->disk_thread.close();
}

void ServerControl::log(ports::Level level, std::string text) {
  if (level >= ports::Level::kInfo) tell_progress(text);
}

}  // namespace matriarch::operations
