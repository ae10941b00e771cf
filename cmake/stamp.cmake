# Writes the files that name the version, where they differ: cmake -DRELEASE=0.2.0 -DSOURCE=DIR -DOUTPUT=DIR -P stamp.cmake
#
# RELEASE+TIME.COUNT.gCOMMIT, so that a later commit is an upgrade for apt. The commit's time comes first because a shallow
# clone counts too few commits; the count orders those of one second.
cmake_minimum_required(VERSION 4.4)

function(ask_git answer)
  execute_process(COMMAND git --no-optional-locks -C ${SOURCE} ${ARGN} OUTPUT_VARIABLE said OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  set(${answer} "${said}" PARENT_SCOPE)
endfunction()

if(EXISTS ${SOURCE}/.git)
  ask_git(seconds log -1 --no-show-signature --format=%ct)
endif()
if(seconds)
  ask_git(count rev-list --count HEAD)
  ask_git(commit rev-parse --short=7 HEAD)
  ask_git(changes status --porcelain -- CMakeLists.txt cmake docs packaging preload src)
  set(origin .${count}.g${commit})
  if(NOT changes STREQUAL "")
    string(APPEND origin .changed)
  endif()
else()
  # The files of `git archive` have the time of their commit.
  set(seconds 0)
  file(GLOB_RECURSE sources ${SOURCE}/cmake/* ${SOURCE}/packaging/* ${SOURCE}/src/*)
  foreach(source IN LISTS sources)
    file(TIMESTAMP ${source} changed %s UTC)
    if(changed GREATER seconds)
      set(seconds ${changed})
    endif()
  endforeach()
endif()
set(ENV{SOURCE_DATE_EPOCH} ${seconds})
string(TIMESTAMP time %Y%m%d%H%M%S UTC)
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
set(version ${RELEASE}+${time}${origin})

configure_file(${CMAKE_CURRENT_LIST_DIR}/../src/model/version.cpp.in ${OUTPUT}/version.cpp @ONLY)
file(CONFIGURE OUTPUT ${OUTPUT}/package.cmake CONTENT "set(CPACK_PACKAGE_VERSION @version@)\n" @ONLY)
file(CONFIGURE OUTPUT ${OUTPUT}/seconds CONTENT "@seconds@\n" @ONLY)
file(CONFIGURE OUTPUT ${OUTPUT}/changelog CONTENT "matriarch (@version@) unstable; urgency=medium

  * Version @version@.

 -- Matriarch <matriarch@localhost.localdomain>  @date@
" @ONLY)
execute_process(COMMAND gzip -9nfk ${OUTPUT}/changelog COMMAND_ERROR_IS_FATAL ANY)
