# How every target is compiled: C++23, warnings as errors, ccache and mold when present, sanitizers on request.
set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CROSSCOMPILING)
  set(oldest_GNU 15)  # the newest cross compiler that conda-forge has
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "This needs GCC ${oldest_GNU} or Clang ${oldest_Clang}, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Remove ${PROJECT_BINARY_DIR}, and see \"From source\" in docs/reference/platforms.md.")
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)  # by itself it takes Debian's libstdc++, which is too old
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${gcc_directory}")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_C_STANDARD 23)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE_PROGRAM})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE_PROGRAM})
endif()
find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM AND NOT CMAKE_CROSSCOMPILING)
  set(CMAKE_LINKER_TYPE MOLD)
  # Code that runs only at the start lies together, as GNU ld has it by itself.
  add_link_options(LINKER:-z,keep-text-section-prefix)
endif()

# The libraries are not installed, so they need only name their objects.
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcsT <TARGET> <LINK_FLAGS> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_FINISH "")

# Two builds of one commit give the same bytes, wherever the sources lie.
add_compile_options($<$<CONFIG:Release>:-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.>)

# For the programs that are shipped: what Debian asks of a package, and its compiler does not do unasked.
function(matriarch_harden)
  add_compile_options("$<$<CONFIG:Release>:-fstack-protector-strong;-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=2>")
  add_link_options($<$<CONFIG:Release>:LINKER:-z,relro,-z,now,--build-id>)
endfunction()

add_library(matriarch_warnings INTERFACE)
target_compile_options(matriarch_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion $<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor> -Werror
  # Designated initializers that leave out defaulted members are the house style.
  -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC reports false positives of these inside libstdc++ and Boost when it optimises.
  target_compile_options(matriarch_warnings INTERFACE -Wno-maybe-uninitialized
    # It takes each initializer list behind a condition for one.
    -Wno-dangling-pointer
    # Asio allocates coroutine frames from its own recycler; inlined, the pair looks mismatched.
    $<$<COMPILE_LANGUAGE:CXX>:-Wno-mismatched-new-delete>)
  # These depend on what each release's optimiser inlines, and must not stop a user's build.
  foreach(warning array-bounds stringop-overflow stringop-overread free-nonheap-object use-after-free nonnull uninitialized)
    target_compile_options(matriarch_warnings INTERFACE -Wno-error=${warning})
  endforeach()
  # It collects its garbage from 128 MB on, which the headers alone exceed.
  add_compile_options(--param=ggc-min-heapsize=786432)
else()
  # Beast 1.81 uses std::aligned_storage, and Clang blames whoever instantiates it. GCC still tells of our own uses.
  target_compile_options(matriarch_warnings INTERFACE -Wno-deprecated-declarations)
endif()

set(MATRIARCH_SANITIZE "" CACHE STRING "Sanitizers, as in -fsanitize=")
if(MATRIARCH_SANITIZE)
  add_compile_options(-fsanitize=${MATRIARCH_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${MATRIARCH_SANITIZE})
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
