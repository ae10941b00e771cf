include(${CMAKE_CURRENT_LIST_DIR}/batches.cmake)

# matriarch_library(NAME MODULES folder... LIBRARIES target... [BATCHES pattern...]): the sources of these folders of src/.
function(matriarch_library name)
  cmake_parse_arguments(ITS "" "" "MODULES;LIBRARIES;BATCHES" ${ARGN})
  list(TRANSFORM ITS_MODULES APPEND /*.cpp OUTPUT_VARIABLE cpp)
  list(TRANSFORM ITS_MODULES APPEND /*.c OUTPUT_VARIABLE c)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${cpp} ${c})
  add_library(matriarch_${name} STATIC ${sources})
  target_include_directories(matriarch_${name} PUBLIC ${PROJECT_SOURCE_DIR}/src)
  target_link_libraries(matriarch_${name} PRIVATE matriarch_warnings PUBLIC ${ITS_LIBRARIES})
  matriarch_in_batches(matriarch_${name} ${ITS_BATCHES})
  matriarch_make_small(matriarch_${name})
endfunction()

# A node mostly waits, and locks the code that it has run in memory: size counts more than speed.
function(matriarch_make_small target)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-Os>)
  target_link_options(${target} PRIVATE $<$<CONFIG:Release>:LINKER:--gc-sections>)
endfunction()

# Test code itself is not optimised: what it tests is.
function(matriarch_quick_to_build target)
  target_compile_options(${target} PRIVATE -O0 $<$<CONFIG:Release>:-g0>)
endfunction()

# matriarch_unit_test(NAME [LIBRARIES target...]): all sources of tests/unit/NAME in one ctest program.
function(matriarch_unit_test name)
  cmake_parse_arguments(TEST "" "" "LIBRARIES" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.cpp)
  if(NOT sources)
    return()
  endif()
  add_executable(test_${name} ${sources})
  target_include_directories(test_${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  matriarch_quick_to_build(test_${name})
  matriarch_in_batches(test_${name})
  target_link_libraries(test_${name} PRIVATE matriarch_warnings GTest::gmock_main ${TEST_LIBRARIES})
  gtest_discover_tests(test_${name} TEST_PREFIX "${name}." DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 120)
endfunction()
