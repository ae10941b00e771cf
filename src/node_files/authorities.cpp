#include "node_files/authorities.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "net/authority_file.hpp"

namespace matriarch::node_files {
namespace {

struct SortedAuthorities {
  std::string crossed, present;  // both have the same key; `crossed` is set only during a rotation
  std::vector<std::string> former, added;
};

bool signs(const std::string& issuer, const std::string& certificate) {
  return is_signed_by(certificate, {.certificate = issuer});
}

// Former CAs are recognized by their signatures, because another cluster's CA may have the same name.
SortedAuthorities sort_authorities(const std::string& file) {
  std::vector<std::string> rest = net::pem_certificates(file);
  if (rest.empty()) return {};
  SortedAuthorities sorted;
  if (rest.size() > 1 && !signs(rest[0], rest[0]) && signs(rest[0], rest[1]) && signs(rest[1], rest[1])) {
    sorted.crossed = rest.front();
    rest.erase(rest.begin());
  }
  sorted.present = rest.front();
  rest.erase(rest.begin());
  for (std::string& one : rest) {
    const auto is_signed = [&](const std::string& later) { return signs(one, later); };
    const bool is_former = is_signed(sorted.crossed) || std::ranges::any_of(sorted.former, is_signed);
    (is_former ? sorted.former : sorted.added).push_back(std::move(one));
  }
  return sorted;
}

}  // namespace

Result<Authority> with_new_authority(const Authority& present) {
  auto next = make_successor(present);
  if (next) next->certificate += present.certificate;
  return next;
}

bool has_former_authority(const std::string& file) {
  return !sort_authorities(file).crossed.empty();
}

std::string with_former_retired(const std::string& file) {
  const SortedAuthorities sorted = sort_authorities(file);
  if (sorted.crossed.empty()) return file;
  return fmt::format("{}{}{}{}{}", sorted.crossed, sorted.present, fmt::join(sorted.added, ""), net::kRetiredFollow,
                     fmt::join(sorted.former, ""));
}

std::string without_former_authority(const std::string& file) {
  const SortedAuthorities sorted = sort_authorities(file);
  return sorted.crossed.empty() ? file : fmt::format("{}{}", sorted.present, fmt::join(sorted.added, ""));
}

std::string present_authority(const std::string& file) {
  return sort_authorities(file).present;
}

std::string authority_mark(const std::string& file) {
  const std::string digest = fingerprint(present_authority(file)).value_or("").substr(0, 8);
  return fmt::format("{:02x}", fmt::join(std::vector<unsigned char>(digest.begin(), digest.end()), ""));
}

bool is_signed_by_cluster(const std::string& certificate, const std::string& file) {
  const SortedAuthorities sorted = sort_authorities(file);
  return signs(sorted.present, certificate) ||
         std::ranges::any_of(sorted.former, [&](const std::string& one) { return signs(one, certificate); });
}

}  // namespace matriarch::node_files
