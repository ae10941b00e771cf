// A temporary instance: a recovered copy in a directory of its own. Everything throws Failure.
#pragma once

#include "operations/steps/restore/recovery.hpp"

namespace matriarch::operations {

// Marks the copy in this directory as complete, for `restore --table`. So it is the first file to be removed.
inline constexpr const char* kNoteOfWholeCopy = "matriarch.whole";

// Fetches and replays into `home`, which must be new or empty, and leaves the server running. A failure removes it.
PrivateServer recover_into(const Node& node, Recovery& recovery, const fs::path& home);
// Whether recover_into() has begun there.
bool is_beside_directory(const fs::path& home);
// Stops the server in `aim.directory`, and removes its files. Returns the directory if that itself stays.
KeptData remove_beside(const Node& node, const Aim& aim);
// The disk space that an unattended temporary instance leaves free, since the member's own server may use that disk
// too.
std::uint64_t room_for_member(const fs::path& place);

}  // namespace matriarch::operations
