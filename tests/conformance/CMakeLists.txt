# The store client against real servers: the same tests for every kind of store.
add_executable(conformance main.cpp servers.cpp proxy.cpp fixture.cpp lease_test.cpp records_test.cpp watch_test.cpp faults_test.cpp
  cluster_test.cpp etcd_api_test.cpp protected_etcd_test.cpp found_etcd_test.cpp zookeeper_test.cpp kubernetes.cpp kubernetes_fixture.cpp ${PROJECT_SOURCE_DIR}/tests/unit/net/certificates.cpp)
target_include_directories(conformance PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(conformance PRIVATE matriarch_warnings matriarch_modules GTest::gmock)
target_compile_definitions(conformance PRIVATE STORE_DRIVER="$<TARGET_FILE:store_driver>" CONSUL="${PROJECT_SOURCE_DIR}/build/consul-1.8/usr/bin/consul"
  KUBE_APISERVER="${PROJECT_SOURCE_DIR}/build/kube-apiserver/kube-apiserver")
add_dependencies(conformance store_driver)
# The embedded store's own protection is tested in tests/consensus.
add_test(NAME conformance.embedded COMMAND conformance --store=embedded --gtest_filter=-ProtectedEtcd.*:FoundEtcd.*:ZooKeeper.*)
set_tests_properties(conformance.embedded PROPERTIES TIMEOUT 300)
add_test(NAME conformance.etcd COMMAND conformance --store=etcd --gtest_filter=-ZooKeeper.*)
set_tests_properties(conformance.etcd PROPERTIES TIMEOUT 300)
add_test(NAME conformance.etcd2 COMMAND conformance --store=etcd2 --gtest_filter=-ProtectedEtcd.*:FoundEtcd.*:EtcdApi.*:ZooKeeper.*)
set_tests_properties(conformance.etcd2 PROPERTIES TIMEOUT 300)
add_test(NAME conformance.consul COMMAND sh -c "${PROJECT_SOURCE_DIR}/scripts/fetch-package consul-1.8 && exec $<TARGET_FILE:conformance> --store=consul '--gtest_filter=-ProtectedEtcd.*:FoundEtcd.*:EtcdApi.*:ZooKeeper.*'")
set_tests_properties(conformance.consul PROPERTIES TIMEOUT 300)
add_test(NAME conformance.zookeeper COMMAND conformance --store=zookeeper --gtest_filter=-ProtectedEtcd.*:FoundEtcd.*:EtcdApi.*)
set_tests_properties(conformance.zookeeper PROPERTIES TIMEOUT 300)
set_tests_properties(conformance.etcd conformance.etcd2 conformance.consul conformance.zookeeper PROPERTIES LABELS servers)
matriarch_quick_to_build(conformance)
matriarch_in_batches(conformance)
