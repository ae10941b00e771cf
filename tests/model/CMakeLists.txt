# The exhaustive model of the fenced take-over. It shares no code with the agent.
add_executable(takeover-model
  faults.cpp main.cpp options.cpp primary.cpp promotion.cpp search.cpp standby.cpp state.cpp steps.cpp takeover.cpp)
target_include_directories(takeover-model PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(takeover-model PRIVATE matriarch_warnings)
matriarch_in_batches(takeover-model)
add_test(NAME model.takeover COMMAND takeover-model 3 quorum kubernetes 0 2 +pause +cascade)
set_tests_properties(model.takeover PROPERTIES TIMEOUT 120)
