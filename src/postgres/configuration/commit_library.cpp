#include "postgres/configuration/commit_library.hpp"

#include <fmt/format.h>

#include <boost/algorithm/string/replace.hpp>
#include <filesystem>
#include <fstream>

#include "postgres/files/data_directory.hpp"
#include "postgres/files/temporary_file.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

constexpr const char* kLibraryName = "matriarch_commits";

// Next to the program, then in the package's directory, and last where PGXS installs it.
std::vector<std::string> places_of_library(int major) {
  std::error_code unknown;
  const fs::path programs = fs::read_symlink("/proc/self/exe", unknown).parent_path();
  std::vector<std::string> places;
  for (const fs::path& directory : {programs, programs.parent_path() / "lib/matriarch"}) {
    const fs::path file = directory / fmt::format("{}-{}.so", kLibraryName, major);
    if (system::exists(file)) places.push_back(file);
  }
  places.emplace_back(kLibraryName);
  return places;
}

std::string as_list_item(const std::string& library) {
  return '"' + boost::replace_all_copy(library, "\"", "\"\"") + '"';
}

// As much of a data directory as a postmaster reads before it loads libraries. In the real directory, the trial's
// postmaster would be mistaken for the server.
class TrialDirectory {
 public:
  static model::Result<std::shared_ptr<TrialDirectory>> create(const fs::path& data) {
    const auto name = TemporaryFile::create("");
    if (!name) return std::unexpected(name.error());
    auto trial = std::make_shared<TrialDirectory>((*name)->path() + ".trial");
    for (const std::string& directory : {trial->path_, trial->path_ + "/global"}) {
      if (auto made = system::make_private_directory(directory); !made) return std::unexpected(made.error().message());
    }
    std::error_code failed;
    // or the server's last message is that this file is missing
    std::ofstream(trial->path_ + "/postgresql.auto.conf").close();
    for (const char* file : {"PG_VERSION", "global/pg_control"}) {
      if (!fs::copy_file(data / file, fs::path(trial->path_) / file, failed))
        return std::unexpected(fmt::format("could not copy {} to {}: {}", file, trial->path_, failed.message()));
    }
    return trial;
  }
  explicit TrialDirectory(std::string path) : path_(std::move(path)) {}
  ~TrialDirectory() { (void)system::remove_tree(path_); }  // anything left is removed with the run directory
  TrialDirectory(const TrialDirectory&) = delete;
  TrialDirectory& operator=(const TrialDirectory&) = delete;
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

// With MATRIARCH_TRIAL_LOAD set, our module ends the process as soon as it is loaded. If the file is some other
// library, the next entry of the list fails to load, and ends the process with an error.
asio::awaitable<Outcome> load_on_trial(LocalServer& local, std::string directory, std::string library) {
  std::vector<std::string> arguments{"-D",
                                     std::move(directory),
                                     "--config-file=/dev/null",
                                     "--min_wal_size=2GB",
                                     "--max_wal_size=2GB",  // two of the largest WAL files

                                     "--shared_preload_libraries=" + as_list_item(library) + ",/dev/null/end"};
  std::vector<std::string> environment{"MATRIARCH_TRIAL_LOAD=", "LC_ALL=C"};
  const auto ran =
      co_await run_tool(local, "postgres", std::move(arguments), std::move(environment), local.tool_deadline());
  if (!ran) co_return failure(ran.error());
  if (!ran->success()) co_return failure(fmt::format("could not load {}: postgres {}", library, ran->describe()));
  co_return Outcome();
}

asio::awaitable<ports::PostgresResult<std::string>> find_fitting_library(LocalServer& local) {
  const int major = local.major_version() / 10000;
  auto prepare = [data = local.data_directory(), major] {
    return std::pair(TrialDirectory::create(data), places_of_library(major));
  };
  const auto prepared = co_await on_file_thread(local.files, std::move(prepare));
  const auto& [trial, places] = prepared;
  if (!trial) co_return failure(trial.error());
  std::string why = fmt::format("{}-{}.so is not installed", kLibraryName, major);
  for (const std::string& library : places) {
    const Outcome loaded = co_await load_on_trial(local, (*trial)->path(), library);
    if (loaded) co_return library;
    if (library != kLibraryName) why = loaded.error().what;
  }
  co_return failure(std::move(why));
}

// The user's own shared_preload_libraries. Only the server knows what all its configuration files say.
asio::awaitable<ports::PostgresResult<std::string>> libraries_of_site(LocalServer& local) {
  std::vector<std::string> arguments{"-D", local.data_directory(), "-C", "shared_preload_libraries",
                                     "--config-file=" + local.paths().conf()};
  std::vector<std::string> environment;
  auto told = co_await run_tool(local, "postgres", std::move(arguments), std::move(environment), local.tool_deadline());
  if (!told) co_return failure(told.error());
  if (!told->success()) co_return failure("could not read shared_preload_libraries: postgres " + told->describe());
  if (told->output.ends_with('\n')) told->output.pop_back();
  co_return told->output;
}

}  // namespace

void note_library_trouble(LocalServer& local, std::string why) {
  local.warn("starting PostgreSQL without the matriarch_commits module, which matriarch.protect_commits needs: " + why);
  local.board.change([&](model::PostgresNode& node) { node.library_trouble = std::move(why); });
}

asio::awaitable<std::optional<Preload>> prepare_commit_library(LocalServer& local) {
  local.board.change([](model::PostgresNode& node) { node.library_trouble.clear(); });
  if (!local.settings->dynamic.protect_commits) co_return std::nullopt;
  const auto library = co_await find_fitting_library(local);
  auto others = library;
  if (library) others = co_await libraries_of_site(local);
  if (!others) {
    note_library_trouble(local, others.error().what);
    co_return std::nullopt;
  }
  // Ours comes last, because some libraries insist on being the first.
  const std::string before = trim(*others).empty() ? "" : *others + ",";
  co_return Preload{.argument = "--shared_preload_libraries=" + before + as_list_item(*library),
                    .variable = "MATRIARCH_SITE_LIBRARIES=" + *others};
}

asio::awaitable<void> take_library_out_of_options(std::shared_ptr<LocalServer> local) {
  auto rewrite = [data = local->data_directory()]() -> system::SystemResult<void> {
    const std::string path = data + "/postmaster.opts";
    const std::string written = system::read_file(path, 1 << 20).value_or(""), wanted = without_commit_library(written);
    if (wanted == written) return {};
    return system::write_atomically(path, wanted, file_mode_in(data));
  };
  const auto rewritten = co_await on_file_thread(local->files, std::move(rewrite));
  if (!rewritten && !local->closed)
    local->warn("could not remove the matriarch_commits module from postmaster.opts: " + rewritten.error().message());
}

}  // namespace matriarch::postgres
