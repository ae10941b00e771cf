# Builds the module, next to the program, for each PostgreSQL whose headers scripts/fetch-headers has unpacked.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  set(architecture arm64)
else()
  set(architecture amd64)
endif()
file(GLOB headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/build/headers-${architecture}/*/postgres.h)

# The module runs in PostgreSQL, which has no sanitizer runtime.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")

function(matriarch_server_module target headers)
  add_library(${target} MODULE ${ARGN} matriarch_commits.c buffer_list.c doubt.c pool_guard.c)
  target_include_directories(${target} SYSTEM PRIVATE ${headers})
  target_compile_definitions(${target} PRIVATE _GNU_SOURCE)
  target_compile_options(${target} PRIVATE -Wall -Werror -fwrapv -fno-strict-aliasing -ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
  # A symbol that the server lacks must fail the trial load, not a commit.
  target_link_options(${target} PRIVATE LINKER:-z,now,--build-id)
  # C11, since users also build it on their nodes, with the compiler of that system.
  set_target_properties(${target} PROPERTIES PREFIX "" C_STANDARD 11 C_EXTENSIONS ON LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endfunction()

foreach(header IN LISTS headers)
  cmake_path(GET header PARENT_PATH directory)
  cmake_path(GET directory FILENAME version)
  set(library matriarch_commits-${version})
  matriarch_server_module(${library} ${directory})
  # For tests that start the server with the sanitizer's runtime in LD_PRELOAD.
  matriarch_server_module(${library}-asan ${directory} EXCLUDE_FROM_ALL)
  target_compile_options(${library}-asan PRIVATE -fsanitize=address -fno-omit-frame-pointer)
  add_dependencies(matriarch ${library})
  if(MATRIARCH_PORTABLE)
    file(STRINGS ${directory}/pg_config.h defined REGEX "^#define PG_VERSION \"")
    string(REGEX MATCH "[0-9][0-9a-z.]*" minor "${defined}")
    file(APPEND ${PROJECT_BINARY_DIR}/libraries.md "| PostgreSQL's headers | ${minor} | PostgreSQL | inline, in ${library}.so |\n")
  endif()
  install(TARGETS ${library} DESTINATION lib/matriarch COMPONENT matriarch)
endforeach()
install(FILES matriarch_commits.c buffer_list.c buffer_list.h doubt.c doubt.h pool_guard.c pool_guard.h Makefile README.md DESTINATION share/matriarch/preload COMPONENT matriarch)
