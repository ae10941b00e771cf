# The version is looked up at each build. It stands in one small source file, so that a commit recompiles nothing else.
set(stamped ${PROJECT_BINARY_DIR}/version)
add_custom_target(matriarch_version
  COMMAND ${CMAKE_COMMAND} -DRELEASE=${PROJECT_VERSION} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${stamped} -P ${CMAKE_CURRENT_LIST_DIR}/stamp.cmake
  BYPRODUCTS ${stamped}/version.cpp COMMENT "Looking up the version" VERBATIM)
add_dependencies(matriarch_modules matriarch_version)
target_sources(matriarch_modules PRIVATE ${stamped}/version.cpp)
