// Timelines that other nodes began, or may have begun, and that this one never saw.
//
// A promoted server takes the first number for which it finds no history file (findNewestTimeLine), so two servers that
// cannot reach each other take the same one. A stand-in is a history file without parents, created for each number that
// is taken. The server skips that number, and passes the file on to standbys that ask for every file between their
// timeline and its own.
#pragma once

#include <string>

#include "model/names.hpp"
#include "postgres/files/data_directory.hpp"

namespace matriarch::postgres {

// The highest timeline with a history file; 0: none.
model::Timeline newest_history_file(const std::string& data_directory);

// Writes a history file that came from another server, unless that timeline has one already.
FileResult keep_history_file(const std::string& data_directory, model::Timeline timeline, const std::string& content);

// Makes a stand-in for each timeline strictly between the two that has no history file.
FileResult make_stand_ins(const std::string& data_directory, model::Timeline above, model::Timeline below);

// Removes the newest stand-ins, down to the first real history file or to `down_to`. They are only for a promotion: a
// standby would take them for the latest timeline, and either not start or never ask for the real file.
FileResult remove_newest_stand_ins(const std::string& data_directory, model::Timeline down_to);

}  // namespace matriarch::postgres
