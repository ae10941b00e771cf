# docs/reference/architecture.md says which module may use which, and tests/unit/architecture checks it.
add_compile_options(${matriarch_counting})
matriarch_harden()

# All that the guardian is linked with: without the vocabulary libraries.
matriarch_library(system MODULES system LIBRARIES Threads::Threads)
matriarch_library(guardian MODULES guardian LIBRARIES matriarch_system)

matriarch_library(net MODULES net LIBRARIES matriarch_system matriarch_vocabulary matriarch_asio Boost::url OpenSSL::SSL)
target_compile_definitions(matriarch_net PRIVATE BOOST_ENABLE_ASSERT_HANDLER)  # assertion.cpp

# One library, so that modules can share a batch. Each batch takes about half a minute without optimisation.
matriarch_library(modules
  MODULES agent checks client consensus ctl host model node node_files operations peers pod poolers postgres rest routers rules runtime settings setup store succession tools
  LIBRARIES matriarch_guardian matriarch_net CLI11::CLI11 OpenSSL::Crypto PkgConfig::CARES PkgConfig::LIBPQ PkgConfig::LIBUV PkgConfig::RAFT
            PkgConfig::SASL PkgConfig::UTF8PROC ${spdlog} yaml-cpp
  BATCHES "model/|succession/|rules/" "checks/|host/|settings/|node_files/" "agent/|peers/|rest/|runtime/" "store/" "pod/" "consensus/|tools/" "routers/|setup/"
          "postgres/(connection|files|formats|process|rehearsal)/|node/" "postgres/|poolers/" "operations/" "ctl/commands/|ctl/showing/" "ctl/|client/")
file(GLOB dashboard CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/rest/dashboard/*)
add_custom_command(OUTPUT dashboard_files.cpp DEPENDS ${dashboard} ${DYGRAPHS} ${PROJECT_SOURCE_DIR}/cmake/embed.cmake
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}/rest/dashboard -DLIBRARY=${DYGRAPHS} -DSOURCE=dashboard_files.cpp -P ${PROJECT_SOURCE_DIR}/cmake/embed.cmake)
target_sources(matriarch_modules PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/dashboard_files.cpp)

# Programs: src/main/main_NAME.cpp wires rooms together.
file(GLOB wiring CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/main/*.cpp)
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main/main_matriarch.cpp)
  list(FILTER wiring EXCLUDE REGEX "/main_guardian\\.cpp$")
  add_executable(matriarch ${wiring})
  matriarch_in_batches(matriarch)
  matriarch_make_small(matriarch)
  target_link_libraries(matriarch PRIVATE matriarch_warnings matriarch_modules)
  if(MATRIARCH_PORTABLE)
    target_link_options(matriarch PRIVATE -static-libstdc++ -static-libgcc)
  endif()
endif()
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main/main_guardian.cpp)
  # Static and free of the vocabulary libraries: what fences must not depend on anything that can be upgraded away.
  add_executable(matriarch-guardian main/main_guardian.cpp)
  matriarch_make_small(matriarch-guardian)
  target_link_libraries(matriarch-guardian PRIVATE matriarch_warnings matriarch_guardian)
  if(NOT MATRIARCH_SANITIZE)
    target_link_options(matriarch-guardian PRIVATE -static)
  endif()
endif()
