// The archive that `report` writes. Everything that goes into it is redacted.
#pragma once

#include <boost/json.hpp>
#include <filesystem>
#include <string>
#include <vector>

#include "settings/redaction.hpp"

namespace matriarch::ctl {

// What cannot be gathered is noted in missing.txt. What cannot be written throws Failure.
class ReportArchive {
 public:
  // The file must not exist. It is removed again unless finish() succeeds.
  explicit ReportArchive(const std::string& file);
  ~ReportArchive();
  ReportArchive(const ReportArchive&) = delete;
  ReportArchive& operator=(const ReportArchive&) = delete;

  // The redaction must have learnt the secrets before anything is added.
  settings::Redaction redaction;

  // A JSON document whose name ends in .json is redacted string by string, so that it stays valid.
  void add(const std::string& name, const std::string& text);
  // These add what `filter` returns, or everything if there is no filter.
  using Filter = std::string (*)(std::string_view text);
  void add_end_of(const std::string& name, const std::filesystem::path& log, Filter filter);
  void add_output_of(const std::string& name, std::vector<std::string> argv, Filter filter);
  void note_missing(const std::string& name, const std::string& why);
  void finish();

  const std::vector<std::string>& missing() const { return missing_; }

 private:
  std::filesystem::path file_, scratch_;
  std::vector<std::string> missing_;
  bool is_finished_ = false;
};

}  // namespace matriarch::ctl
