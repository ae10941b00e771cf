// A response that arrives in pieces for as long as its reader wants.
#pragma once

#include <chrono>
#include <functional>
#include <string_view>

namespace matriarch::net {

// Called with each piece of the body as it arrives; false ends the stream without an error.
using OnChunk = std::function<bool(std::string_view)>;

// How much longer the stream may stay idle; 0 or less ends the stream.
using OnSilence = std::function<std::chrono::milliseconds()>;

struct StreamOptions {
  OnChunk on_chunk;
  std::chrono::milliseconds idle_timeout{0};
  OnSilence on_silence = nullptr;
};

}  // namespace matriarch::net
