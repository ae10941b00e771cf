#include "operations/steps/session.hpp"

#include <boost/algorithm/string/replace.hpp>

#include "net/blocking.hpp"

namespace matriarch::operations {
namespace {

template <typename T>
T answer_to(boost::asio::io_context& io, boost::asio::awaitable<postgres::QueryResult<T>> work) {
  postgres::QueryResult<T> answer = net::result_of(io, std::move(work));
  if (!answer) throw QueryFailed(answer.error().what, answer.error().sqlstate);
  if constexpr (!std::is_void_v<T>) return std::move(*answer);
}

}  // namespace

Session::Session(const Login& login, model::Milliseconds limit)
    : connection_(answer_to(io_, postgres::Connection::open(login, postgres::deadline_in(limit)))) {}

std::vector<Words> Session::ask(const std::string& sql, model::Milliseconds limit) {
  std::vector<Words> texts;
  for (const auto& row : answer_to(io_, connection_->query(sql, postgres::deadline_in(limit)))) {
    Words& cells = texts.emplace_back();
    for (const auto& cell : row) cells.push_back(cell.value_or(""));
  }
  return texts;
}

void Session::run_with(const std::string& sql, const std::string& value, model::Milliseconds limit) {
  answer_to(io_, connection_->query(sql, std::vector<std::string>{value}, postgres::deadline_in(limit)));
}

void Session::pipe_to(Session& target, const std::string& reading, const std::string& writing,
                      const std::function<void(std::size_t)>& passed, model::Milliseconds limit) {
  const postgres::Deadline deadline = postgres::deadline_in(limit);
  answer_to(target.io_, target.connection_->begin_copy(writing, deadline));
  answer_to(io_, connection_->begin_copy(reading, deadline));
  for (bool has_ended = false; !has_ended;) {
    std::string rows = answer_to(io_, connection_->read_copy(deadline));
    has_ended = rows.empty();
    passed(rows.size());
    answer_to(target.io_, target.connection_->write_copy(std::move(rows), deadline));
  }
}

void Session::read_copy(const std::string& sql, const std::function<void(std::string_view)>& take,
                        model::Milliseconds limit) {
  const postgres::Deadline deadline = postgres::deadline_in(limit);
  answer_to(io_, connection_->begin_copy(sql, deadline));
  for (std::string rows; !(rows = answer_to(io_, connection_->read_copy(deadline))).empty();) take(rows);
}

Words Session::ask_column(const std::string& sql) {
  Words values;
  for (const Words& row : ask(sql)) values.push_back(row.at(0));
  return values;
}

std::string sql_literal(const std::string& text) {
  return "'" + boost::replace_all_copy(text, "'", "''") + "'";
}

}  // namespace matriarch::operations
