file(GLOB simulation_sources CONFIGURE_DEPENDS *.cpp)
list(FILTER simulation_sources EXCLUDE REGEX "/(main_.*|.*_test)\\.cpp$")
add_library(matriarch_simulation STATIC ${simulation_sources})
target_include_directories(matriarch_simulation PUBLIC ${PROJECT_SOURCE_DIR}/tests)
matriarch_in_batches(matriarch_simulation 5)
target_link_libraries(matriarch_simulation PUBLIC matriarch_warnings matriarch_agent matriarch_rules matriarch_postgres matriarch_store
  matriarch_consensus matriarch_guardian matriarch_settings)

add_executable(matriarch-simulate main_simulate.cpp)
# A seed is one long row of small allocations.
if(NOT MATRIARCH_SANITIZE)
  target_link_libraries(matriarch-simulate PRIVATE :libtcmalloc_minimal.so.4)
endif()
target_link_libraries(matriarch-simulate PRIVATE matriarch_simulation CLI11::CLI11)

add_executable(test_scripts script_test.cpp)
target_link_libraries(test_scripts PRIVATE matriarch_simulation GTest::gtest_main)
gtest_discover_tests(test_scripts TEST_PREFIX "simulation." DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 300)

set(simulated_seeds 5000)
if(MATRIARCH_SANITIZE)
  set(simulated_seeds 200)
endif()
add_test(NAME simulation.seeds COMMAND matriarch-simulate --seeds ${simulated_seeds} --minutes 1)
add_test(NAME simulation.namesake_whose_key_is_deleted COMMAND matriarch-simulate --seed 93661 --minutes 1)
add_test(NAME simulation.slot_of_a_short_lived_primary COMMAND matriarch-simulate --seed 6458 --minutes 1)
add_test(NAME simulation.same_seed_same_run COMMAND matriarch-simulate --seeds 4 --minutes 1 --twice)
add_test(NAME simulation.deliberate_bugs COMMAND matriarch-simulate --replay)
set_tests_properties(simulation.seeds simulation.same_seed_same_run simulation.deliberate_bugs PROPERTIES TIMEOUT 1200)
