# How every target is compiled: C++20, warnings as errors, ccache and mold when present, sanitizers on request.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_C_STANDARD 11)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE_PROGRAM})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE_PROGRAM})
endif()
find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM AND NOT CMAKE_CROSSCOMPILING)
  # Code that runs only at the start lies together, as GNU ld has it by itself.
  add_link_options(-fuse-ld=mold LINKER:-z,keep-text-section-prefix)
endif()

# The libraries are not installed, so they need only name their objects.
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcsT <TARGET> <LINK_FLAGS> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_FINISH "")

# Two builds of one commit give the same bytes, wherever the sources lie.
add_compile_options($<$<CONFIG:Release>:-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.>)

# For the programs that are shipped: what Debian asks of a package, and its compiler does not do unasked.
function(matriarch_harden)
  add_compile_options("$<$<CONFIG:Release>:-fstack-protector-strong;-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=2>")
  add_link_options($<$<CONFIG:Release>:LINKER:-z,relro,-z,now>)
endfunction()

add_library(matriarch_warnings INTERFACE)
target_compile_options(matriarch_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion $<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor> -Werror
  # Designated initializers that leave out defaulted members are the house style.
  -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC 12 reports false positives of these inside libstdc++ and Boost at -O2 (GCC bug 105329 and kin).
  target_compile_options(matriarch_warnings INTERFACE -Wno-restrict -Wno-maybe-uninitialized -Wno-dangling-pointer
    # Asio allocates coroutine frames from its own recycler; inlined, the pair looks mismatched (GCC 12).
    $<$<COMPILE_LANGUAGE:CXX>:-Wno-mismatched-new-delete>)
  if(CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
    # These depend on what each release's optimiser inlines, and must not stop a user's build.
    foreach(warning array-bounds stringop-overflow stringop-overread free-nonheap-object use-after-free nonnull uninitialized)
      target_compile_options(matriarch_warnings INTERFACE -Wno-error=${warning})
    endforeach()
  endif()
  # It collects its garbage from 128 MB on, which the headers alone exceed.
  add_compile_options(--param=ggc-min-heapsize=786432)
endif()

set(MATRIARCH_SANITIZE "" CACHE STRING "Sanitizers, as in -fsanitize=")
if(MATRIARCH_SANITIZE)
  add_compile_options(-fsanitize=${MATRIARCH_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${MATRIARCH_SANITIZE})
  if(MATRIARCH_SANITIZE MATCHES "thread")
    add_compile_definitions(__SANITIZE_THREAD__)  # GCC's sign of it, which Clang 16 lacks
  endif()
endif()

option(MATRIARCH_COVERAGE "Count which lines run (Clang only): scripts/coverage" OFF)
set(MATRIARCH_COVERAGE_DIR /var/tmp/matriarch-coverage CACHE PATH "Where the counts go; tests run programs as other users")
if(MATRIARCH_COVERAGE)
  # The counters lie in a mapped file (%c), because tests end most processes by SIGKILL.
  add_link_options(-fprofile-instr-generate)
  set(matriarch_counting -fprofile-instr-generate=${MATRIARCH_COVERAGE_DIR}/%m%c.profraw -fcoverage-mapping "SHELL:-mllvm -runtime-counter-relocation")
endif()

if(MATRIARCH_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)  # so that fuzzers see which branches of the rooms they reach
endif()
