# Tests of src/postgres against a real PostgreSQL: ctest -L postgres. Started as root they go on as the user postgres.
# Without PostgreSQL's server programs there is nothing to test.
file(GLOB postgres_programs /usr/lib/postgresql/*/bin/initdb)
find_program(MATRIARCH_INITDB initdb)
if(NOT postgres_programs AND NOT MATRIARCH_INITDB)
  message(STATUS "No PostgreSQL server programs: its tests are left out")
  return()
endif()

file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_executable(test_real_postgres ${sources} ${PROJECT_SOURCE_DIR}/tests/simulation/behaviours/scenarios.cpp)
target_include_directories(test_real_postgres PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(test_real_postgres PRIVATE matriarch_warnings GTest::gmock matriarch_modules)
gtest_discover_tests(test_real_postgres TEST_PREFIX "real_postgres." TEST_FILTER "-*TakesMilliseconds*:*ResumesAfterTheReceiverEnded" DISCOVERY_TIMEOUT 60
  PROPERTIES TIMEOUT 180 LABELS postgres-servers)
# Ten rounds with a clone each, and a bound on time; and one that PostgreSQL now and then lets wait for half a minute before its
# receiver connects again on a loaded machine, for a reason not understood yet: in check --full.
gtest_discover_tests(test_real_postgres TEST_PREFIX "real_postgres." TEST_FILTER "*TakesMilliseconds*:*ResumesAfterTheReceiverEnded" TEST_LIST real_postgres_timed DISCOVERY_TIMEOUT 60
  PROPERTIES TIMEOUT 300 RUN_SERIAL TRUE LABELS processes)
matriarch_quick_to_build(test_real_postgres)
matriarch_in_batches(test_real_postgres)
