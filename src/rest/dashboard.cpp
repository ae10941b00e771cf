#include "rest/dashboard.hpp"

#include <algorithm>

namespace matriarch::rest {
namespace {

constexpr std::string_view kPlace = "/dashboard", kPage = "index.html";

// Only our own scripts and styles may load. The page may probe other members, and no other page may frame it.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self' http: https:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

std::string_view type_of(std::string_view name) {
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  if (name.ends_with(".svg")) return "image/svg+xml";
  return "text/html; charset=utf-8";
}

}  // namespace

Answer dashboard(std::string_view path) {
  path.remove_prefix(std::min(path.size(), kPlace.size()));
  while (path.starts_with('/')) path.remove_prefix(1);
  const std::string_view name = path.empty() ? kPage : path;
  const auto files = dashboard_files();
  const auto file = std::ranges::find(files, name, &DashboardFile::name);
  if (file == files.end()) return page(404);
  Answer answer = text(200, std::string(file->content));
  answer.content_type = type_of(name);
  answer.headers = {{"Content-Security-Policy", std::string(kPolicy)},
                    {"X-Content-Type-Options", "nosniff"},
                    {"Referrer-Policy", "no-referrer"},
                    {"Cache-Control", "no-cache"}};
  return answer;
}

}  // namespace matriarch::rest
