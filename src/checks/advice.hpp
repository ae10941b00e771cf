// A check's next step, filled in for one cluster and one member: what a person reads, and what a script can run.
#pragma once

#include <string>
#include <string_view>

#include "checks/check.hpp"

namespace matriarch::checks {

// A step whose placeholders are all filled in.
using Advice = Step;

// How the operator calls the program.
struct Program {
  Program(const char* words) : Program(std::string(words)) {}
  Program(const std::string& words) : Program(words, words) {}
  Program(std::string from_here, std::string from_member)
      : here(std::move(from_here)), on_member(std::move(from_member)) {}

  std::string here;
  // Without `-c FILE`, which names a file on this host, and without `-d URL`, with which some commands are refused.
  std::string on_member;
  bool is_in_pod = false;  // then the members are Pods, and nobody logs in to their hosts
};

// In a command, names are quoted where a shell needs it.
Advice advice_from(const Step& step, const Program& program, std::string_view cluster, std::string_view member,
                   std::string_view unit = {});

}  // namespace matriarch::checks
