#include "consensus/membership/messages.hpp"

#include "consensus/machine/fields.hpp"

namespace matriarch::consensus::membership {
namespace {

constexpr std::uint8_t kMessageFormat = 1;

}  // namespace

template <typename Archive, machine::DescribedAs<Founder> T>
void describe(Archive& archive, T& value) {
  archive(value.raft_id, value.address, value.name, value.votes);
}
template <typename Archive, machine::DescribedAs<Founding> T>
void describe(Archive& archive, T& value) {
  archive(value.cluster_id, value.list_hash, value.founders);
}
template <typename Archive, machine::DescribedAs<Condition> T>
void describe(Archive& archive, T& value) {
  archive(value.raft_id, value.address, value.name);
  machine::describe_enum(archive, value.standing, 3);
  archive(value.cluster_id, value.list, value.founding, value.knows_asker, value.leader_address);
}
template <typename Archive, machine::DescribedAs<Inquire> T>
void describe(Archive&, T&) {}
template <typename Archive, machine::DescribedAs<AskPromise> T>
void describe(Archive& archive, T& value) {
  archive(value.founding);
}
template <typename Archive, machine::DescribedAs<AskCommit> T>
void describe(Archive& archive, T& value) {
  archive(value.founding);
}
template <typename Archive, machine::DescribedAs<ForwardCommand> T>
void describe(Archive& archive, T& value) {
  archive(value.command, value.waited_ns);
}
template <typename Archive, machine::DescribedAs<ForwardRead> T>
void describe(Archive& archive, T& value) {
  archive(value.transaction);
}
template <typename Archive, machine::DescribedAs<AskJoin> T>
void describe(Archive& archive, T& value) {
  archive(value.node);
}
template <typename Archive, machine::DescribedAs<AskEnter> T>
void describe(Archive& archive, T& value) {
  archive(value.through);
}
template <typename Archive, machine::DescribedAs<AskRemove> T>
void describe(Archive& archive, T& value) {
  archive(value.raft_id);
}
template <typename Archive, machine::DescribedAs<AskTransfer> T>
void describe(Archive& archive, T& value) {
  archive(value.raft_id);
}
template <typename Archive, machine::DescribedAs<Suspect> T>
void describe(Archive& archive, T& value) {
  archive(value.raft_id);
}
template <typename Archive, machine::DescribedAs<LogEnd> T>
void describe(Archive& archive, T& value) {
  archive(value.term, value.index);
}
template <typename Archive, machine::DescribedAs<Report> T>
void describe(Archive& archive, T& value) {
  archive(value.log, value.leads);
}
template <typename Archive, machine::DescribedAs<NoteRenewal> T>
void describe(Archive& archive, T& value) {
  archive(value.term, value.lease, value.ttl_ms);
}
template <typename Archive, machine::DescribedAs<AskLeaseTimes> T>
void describe(Archive& archive, T& value) {
  archive(value.term);
}
template <typename Archive, machine::DescribedAs<Reply> T>
void describe(Archive& archive, T& value) {
  machine::describe_enum(archive, value.verdict, 5);
  archive(value.reason, value.leader_address, value.outcome, value.condition);
}

namespace {

template <typename Value>
bool finished(machine::Reader& reader, Value& value) {
  std::uint8_t format = 0;
  reader(format);
  if (format != kMessageFormat) return false;
  if constexpr (std::same_as<Value, Request>) machine::describe_variant(reader, value);
  else reader(value);
  return !reader.failed() && reader.at_end();
}

}  // namespace

std::string encode(const Request& request) {
  machine::Writer writer;
  writer(kMessageFormat);
  machine::describe_variant(writer, request);
  return writer.take();
}

std::string encode(const Reply& reply) {
  machine::Writer writer;
  writer(kMessageFormat, reply);
  return writer.take();
}

std::string encode(const LogEnd& end) {
  machine::Writer writer;
  writer(kMessageFormat, end);
  return writer.take();
}

// Pairs have no description of their own: the ids, then what each has left.
std::string encode(const machine::LeaseTimes& times) {
  std::vector<machine::LeaseId> ids;
  std::vector<std::uint64_t> left;
  for (const auto& [id, rest] : times.left_ns) {
    ids.push_back(id);
    left.push_back(rest);
  }
  machine::Writer writer;
  writer(kMessageFormat, times.since_start_ns, ids, left);
  return writer.take();
}

std::optional<Request> decode_request(std::string_view bytes) {
  machine::Reader reader(bytes);
  Request request;
  if (!finished(reader, request)) return std::nullopt;
  return request;
}

std::optional<Reply> decode_reply(std::string_view bytes) {
  machine::Reader reader(bytes);
  Reply reply;
  if (!finished(reader, reply)) return std::nullopt;
  return reply;
}

std::optional<LogEnd> decode_log_end(std::string_view bytes) {
  machine::Reader reader(bytes);
  LogEnd end;
  if (!finished(reader, end)) return std::nullopt;
  return end;
}

std::optional<machine::LeaseTimes> decode_lease_times(std::string_view bytes) {
  machine::Reader reader(bytes);
  std::uint8_t format = 0;
  machine::LeaseTimes times;
  std::vector<machine::LeaseId> ids;
  std::vector<std::uint64_t> left;
  reader(format, times.since_start_ns, ids, left);
  if (reader.failed() || !reader.at_end() || format != kMessageFormat || ids.size() != left.size()) return std::nullopt;
  for (std::size_t i = 0; i < ids.size(); ++i) times.left_ns.emplace_back(ids[i], left[i]);
  return times;
}

}  // namespace matriarch::consensus::membership
