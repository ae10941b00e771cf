# Built on Debian 12, the program runs on every system with glibc 2.34, OpenSSL 3 and libpq: all other libraries are linked
# into it. Only the linking differs from a build with the system's libraries. tests/package/test_files.py reads the result.
cmake_host_system_information(RESULT system QUERY DISTRIB_ID DISTRIB_VERSION_ID)
list(JOIN system - system)
include(CMakeDependentOption)
cmake_dependent_option(MATRIARCH_PORTABLE "Link libraries into the program" ON "system STREQUAL debian-12;NOT MATRIARCH_SANITIZE" OFF)
if(NOT MATRIARCH_PORTABLE)
  return()
endif()

# Whoever links the imported library gets that file instead.
function(matriarch_link_instead imported file)
  get_target_property(configurations ${imported} IMPORTED_CONFIGURATIONS)
  foreach(configuration IN LISTS configurations)
    set_target_properties(${imported} PROPERTIES IMPORTED_LOCATION_${configuration} ${file})
  endforeach()
endfunction()

set(archives ${CMAKE_SYSROOT}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE})
foreach(name json url container)
  matriarch_link_instead(Boost::${name} ${archives}/libboost_${name}.a)
endforeach()
matriarch_link_instead(yaml-cpp ${archives}/libyaml-cpp.a)
set_target_properties(PkgConfig::CARES PROPERTIES INTERFACE_LINK_LIBRARIES ${archives}/libcares.a)
set_target_properties(PkgConfig::UTF8PROC PROPERTIES INTERFACE_LINK_LIBRARIES ${archives}/libutf8proc.a)
set_target_properties(PkgConfig::LIBUV PROPERTIES INTERFACE_LINK_LIBRARIES ${archives}/libuv_a.a)
set_target_properties(PkgConfig::RAFT PROPERTIES INTERFACE_LINK_LIBRARIES "${RAFT_ARCHIVE};PkgConfig::LIBUV;${archives}/liblz4.a")

# Debian has no archives of these, but their headers hold all of their code.
foreach(name fmt spdlog)
  add_library(portable_${name} STATIC cmake/portable/${name}.cpp)
  target_compile_definitions(portable_${name} PRIVATE $<TARGET_PROPERTY:${name}::${name},INTERFACE_COMPILE_DEFINITIONS>)
  matriarch_link_instead(${name}::${name} ${PROJECT_BINARY_DIR}/libportable_${name}.a)
  add_dependencies(${name}::${name} portable_${name})
endforeach()
set(CMAKE_SKIP_BUILD_RPATH ON)  # CMake still takes them for shared libraries

# A list of what is in the programs, and the licences as Debian has collected them.
include(GNUInstallDirs)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS packaging/libraries.tsv)
file(STRINGS packaging/libraries.tsv libraries REGEX "^[^#]")
set(table "# Libraries in Matriarch\n\n| library | version | licence | linked |\n| --- | --- | --- | --- |\n")
foreach(row IN LISTS libraries)
  string(REPLACE "\t" ";" row "${row}")
  list(POP_FRONT row library package licence linked)
  execute_process(COMMAND dpkg-query --admindir=${CMAKE_SYSROOT}/var/lib/dpkg --show --showformat=\${Version} ${package}
                  OUTPUT_VARIABLE version COMMAND_ERROR_IS_FATAL ANY)
  if(library MATCHES "^(libstdc[+][+]|libgcc)$" AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    set(version ${CMAKE_CXX_COMPILER_VERSION})  # they are the compiler's; only the licence's text is Debian's
  endif()
  string(APPEND table "| ${library} | ${version} | ${licence} | ${linked} |\n")
  # Boost's licence asks for no notice, and Debian's file of it has megabytes.
  if(linked MATCHES "^static" AND NOT library MATCHES "^(Boost|libgcc)$")
    string(REGEX REPLACE "-dev$" "" name ${package})
    file(REAL_PATH ${CMAKE_SYSROOT}/usr/share/doc/${package}/copyright copyright)
    install(FILES ${copyright} DESTINATION ${CMAKE_INSTALL_DOCDIR}/licenses/${name} COMPONENT matriarch)
  endif()
endforeach()
file(WRITE ${PROJECT_BINARY_DIR}/libraries.md "${table}")
install(FILES ${PROJECT_BINARY_DIR}/libraries.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/licenses COMPONENT matriarch)
