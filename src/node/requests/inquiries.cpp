#include "node/requests/inquiries.hpp"

#include "model/secrets.hpp"
#include "node/examination/examination.hpp"
#include "node/stores/store_disk.hpp"
#include "store/layout/roster.hpp"
#include "store/layout/standing.hpp"

namespace matriarch::node {

Inquiries::Inquiries(const boost::asio::any_io_executor& executor, const ports::Board& board,
                     settings::LocalSource source, std::string run_directory)
    : board_(board),
      source_(std::move(source)),
      run_directory_(std::move(run_directory)),
      members_(
          executor, [this] { return list_members(); }, model::Milliseconds{100}),
      examination_(executor, [this] { return examine(); }, std::chrono::seconds{1}) {}

boost::asio::awaitable<rest::Answer> Inquiries::members() {
  return members_.get(std::chrono::seconds{2}, "this node's store does not respond");
}

boost::asio::awaitable<rest::Answer> Inquiries::doctor() {
  return examination_.get(std::chrono::seconds{15},
                          "timed out: a disk, name resolution or PostgreSQL is not responding");
}

boost::asio::awaitable<rest::Answer> Inquiries::list_members() {
  const auto snapshot = board_.latest();
  if (!snapshot || !snapshot->seen.store.cluster) co_return rest::no_store();
  boost::json::object told;
  told["roster"] = model::without_secrets_in(store::layout::roster_document(snapshot->seen.store.cluster->roster));
  told["standing"] = store::layout::standing_document(*snapshot->seen.store.cluster);
  if (snapshot->seen.settings->uses_embedded_store()) {
    auto status = co_await ask_for_store_members(run_directory_);
    told["store"] = std::move(status);
  }
  co_return rest::document(200, told);
}

boost::asio::awaitable<rest::Answer> Inquiries::examine() {
  const auto snapshot = board_.latest();
  if (!snapshot) co_return rest::text(503, "this node is still starting, or is waiting for the store");
  const auto status = co_await ask_for_store_members(run_directory_);
  if (!thread_) thread_.emplace(1);
  auto work = [snapshot, source = source_, store_members = checks::read_store_status(status)] {
    const auto& view = snapshot->seen.store.cluster;
    return examine_running_node(*snapshot->seen.settings, source, view ? *view : model::Cluster(), store_members);
  };
  const boost::json::object measured = co_await postgres::on_file_thread(*thread_, std::move(work));
  co_return rest::document(200, measured);
}

}  // namespace matriarch::node
