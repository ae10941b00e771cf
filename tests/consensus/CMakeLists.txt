# The store as processes: a driver that is nothing but the store program, and tests that start, stop and kill it.
add_executable(store_driver store_driver.cpp)
target_link_libraries(store_driver PRIVATE matriarch_warnings matriarch_modules)

add_executable(test_store_cluster cluster_test.cpp linearizable.cpp linearizable_test.cpp store_cluster.cpp ${PROJECT_SOURCE_DIR}/tests/unit/net/certificates.cpp)
target_include_directories(test_store_cluster PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(test_store_cluster PRIVATE matriarch_warnings matriarch_modules GTest::gmock_main rapidcheck)
matriarch_in_batches(test_store_cluster)
matriarch_quick_to_build(store_driver)
target_compile_definitions(test_store_cluster PRIVATE STORE_DRIVER="$<TARGET_FILE:store_driver>")
add_dependencies(test_store_cluster store_driver)
gtest_discover_tests(test_store_cluster TEST_PREFIX "consensus." DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 180 RUN_SERIAL TRUE LABELS processes)
