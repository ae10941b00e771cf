# The rooms, and who may enter which: the same table as in docs/reference/architecture.md.
add_compile_options(${matriarch_counting})
matriarch_harden()
matriarch_room(system BARE LIBRARIES tl::expected Threads::Threads)
matriarch_room(model)
matriarch_room(succession ROOMS model)
matriarch_room(rules     ROOMS model succession ALONE)  # rows of different tables may share a name, and a touched rule is built in seconds
matriarch_room(ports     ROOMS model LIBRARIES matriarch_asio)
matriarch_room(agent     ROOMS model succession rules ports)
matriarch_room(net       ROOMS system LIBRARIES matriarch_asio Boost::url OpenSSL::SSL)
target_compile_definitions(matriarch_net PRIVATE BOOST_ENABLE_ASSERT_HANDLER)  # assertion.cpp
matriarch_room(store     ROOMS model ports net LIBRARIES PkgConfig::CARES PkgConfig::SASL)
matriarch_room(consensus ROOMS model net system LIBRARIES PkgConfig::RAFT PkgConfig::LIBUV)
matriarch_room(postgres  ROOMS model ports system LIBRARIES PkgConfig::LIBPQ)
matriarch_room(peers     ROOMS model ports net)
matriarch_room(guardian  ROOMS system BARE)
matriarch_room(runtime   ROOMS model ports system guardian LIBRARIES ${spdlog})
matriarch_room(rest      ROOMS model succession ports net)
file(GLOB dashboard CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/rest/dashboard/*)
add_custom_command(OUTPUT dashboard_files.cpp DEPENDS ${dashboard} ${PROJECT_SOURCE_DIR}/cmake/embed.cmake
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}/rest/dashboard -DSOURCE=dashboard_files.cpp -P ${PROJECT_SOURCE_DIR}/cmake/embed.cmake)
target_sources(matriarch_rest PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/dashboard_files.cpp)
matriarch_room(settings  ROOMS model LIBRARIES yaml-cpp)
matriarch_room(setup     ROOMS model settings net system LIBRARIES OpenSSL::Crypto)
matriarch_room(checks    ROOMS model succession rules settings)
matriarch_room(operations ROOMS model ports agent checks settings setup net postgres system)
matriarch_batches_by_folder(matriarch_operations 12)  # the simulator links the tables without the steps
matriarch_room(ctl       ROOMS model ports rules checks operations store peers settings setup net system LIBRARIES CLI11::CLI11)
matriarch_room(tools     ROOMS model net postgres system LIBRARIES CLI11::CLI11 OpenSSL::Crypto)
matriarch_room(node      ROOMS model ports agent checks ctl operations store postgres rest runtime guardian settings setup net system)
matriarch_batches_by_folder(matriarch_node 12)

if(MATRIARCH_BATCHES)
  # A quarter of a rule's time went into parsing these.
  target_precompile_headers(matriarch_rules PRIVATE <algorithm> <fmt/format.h> "${CMAKE_CURRENT_SOURCE_DIR}/rules/engine/facts.hpp")
  # Without it ccache does not keep what was compiled with a precompiled header.
  target_compile_options(matriarch_rules PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fpch-preprocess>)
endif()

# Programs: src/main/main_NAME.cpp wires rooms together.
file(GLOB wiring CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/main/*.cpp)
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main/main_matriarch.cpp)
  list(FILTER wiring EXCLUDE REGEX "/main_guardian\\.cpp$")
  add_executable(matriarch ${wiring})
  matriarch_in_batches(matriarch 12)
  set_source_files_properties(main/service_program.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # shares a name with another program
  matriarch_make_small(matriarch)
  target_link_libraries(matriarch PRIVATE matriarch_warnings matriarch_node matriarch_agent matriarch_store matriarch_consensus
    matriarch_postgres matriarch_peers matriarch_runtime matriarch_rest matriarch_ctl matriarch_operations matriarch_tools matriarch_settings matriarch_setup CLI11::CLI11)
  target_link_libraries(matriarch PRIVATE $<TARGET_NAME_IF_EXISTS:portable_runtime>)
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
