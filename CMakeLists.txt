cmake_minimum_required(VERSION 4.4)
project(matriarch VERSION 0.5.0 LANGUAGES C CXX)

include(cmake/toolchain.cmake)
include(cmake/dependencies.cmake)
include(cmake/portable.cmake)
include(cmake/room.cmake)

add_subdirectory(src)
include(cmake/version.cmake)
add_subdirectory(preload)
include(cmake/install.cmake)

option(MATRIARCH_TESTS "Build the tests" ON)
if(MATRIARCH_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
