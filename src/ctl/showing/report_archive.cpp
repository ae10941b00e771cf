#include "ctl/showing/report_archive.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>

#include "ctl/failure.hpp"
#include "model/json_text.hpp"
#include "system/command.hpp"
#include "system/error.hpp"
#include "system/fd.hpp"

namespace matriarch::ctl {
namespace {

constexpr std::chrono::seconds kPatienceWithTools{30};
constexpr const char* kReportFolder = "matriarch-report";
constexpr off_t kEndOfLog = 512 << 10;

// Reads whole lines only: half a line may be a secret without its name. Without `may_be_roots`, root's files are
// refused: the server's user decides where its logs are, and must not be able to make root pack such a file.
system::SystemResult<std::string> read_end(const std::string& path, bool may_be_roots) {
  const system::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return system::failed("open", path);
  if (!S_ISREG(status.st_mode) || (status.st_uid == 0 && !may_be_roots))
    return system::failed_with(EPERM, path + " is not a log file of the service");
  const off_t from = std::max<off_t>(status.st_size - kEndOfLog, 0);
  std::string text(static_cast<std::size_t>(status.st_size - from), '\0');
  const ssize_t got = ::pread(file.get(), text.data(), text.size(), from);
  if (got < 0) return system::failed("read", path);
  text.resize(static_cast<std::size_t>(got));
  if (from > 0) text.erase(0, text.find('\n'));
  return text;
}

}  // namespace

ReportArchive::ReportArchive(const std::string& file) : file_(std::filesystem::absolute(file)) {
  std::string pattern = std::filesystem::temp_directory_path() / "matriarch-XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr)
    throw Failure{system::failed("create", pattern).error().message() + "; set TMPDIR"};
  scratch_ = pattern;
  if (system::Fd(::open(file_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600))) return;
  const std::string why = system::failed("create", file).error().message();
  ::rmdir(pattern.c_str());
  throw Failure{why + "; name another file with --output"};
}

ReportArchive::~ReportArchive() {
  std::error_code gone;
  std::filesystem::remove_all(scratch_, gone);
  if (!is_finished_) std::filesystem::remove(file_, gone);
}

void ReportArchive::add(const std::string& name, const std::string& text) {
  const auto path = scratch_ / kReportFolder / name;
  std::filesystem::create_directories(path.parent_path());
  const auto document = name.ends_with(".json") ? model::read_json(text, text.size()) : std::nullopt;
  std::ofstream file(path);
  file << (document ? model::write_json(redaction.of_document(*document), model::JsonSpacing::kSpaced) + "\n"
                    : redaction.of_text(text));
  if (!file.flush()) throw Failure{system::failed("write", path.native()).error().message() + "; set TMPDIR"};
}

void ReportArchive::add_end_of(const std::string& name, const std::filesystem::path& log, Filter filter) {
  const auto text = read_end(log, log.parent_path() == scratch_);
  if (text)
    add(name, filter != nullptr ? filter(*text) : *text);
  else
    note_missing(name, text.error().message());
}

void ReportArchive::add_output_of(const std::string& name, std::vector<std::string> argv, Filter filter) {
  const std::string output = scratch_ / "output", program = argv.front();
  argv.insert(argv.begin(), {"sh", "-c", R"(exec "$@" >"$0" 2>&1)", output});
  if (const std::string failed = failure_of(system::run({std::move(argv)}, kPatienceWithTools)); !failed.empty())
    note_missing(name, program + " " + failed);
  else
    add_end_of(name, output, filter);
}

void ReportArchive::note_missing(const std::string& name, const std::string& why) {
  missing_.push_back(fmt::format("{}: {}", name, redaction.of_text(why)));
}

void ReportArchive::finish() {
  add("missing.txt", fmt::format("{}\n", fmt::join(missing_, "\n")));
  const auto packed = system::run({{"tar", "-czf", file_, "-C", scratch_, kReportFolder}}, kPatienceWithTools);
  if (const std::string failed = failure_of(packed); !failed.empty())
    throw Failure{fmt::format("tar could not write {}: {}", file_.string(), failed)};
  is_finished_ = true;
}

}  // namespace matriarch::ctl
