# What goes where, for `cmake --install` and for the packages (CPack, see ./package).
include(GNUInstallDirs)
set(packaging ${PROJECT_SOURCE_DIR}/packaging)
set(made ${PROJECT_BINARY_DIR}/packaging)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${packaging}/matriarch.service ${packaging}/man/commands.roff CHANGELOG.md)

install(TARGETS matriarch matriarch-guardian DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT matriarch)
install(DIRECTORY ${packaging}/samples/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT matriarch)
file(READ CHANGELOG.md changes)
string(REPLACE "](docs/" "](" changes "${changes}")  # it lies among the pages there
file(WRITE ${made}/CHANGELOG.md "${changes}")
install(FILES ${made}/CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT matriarch)
install(DIRECTORY docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT matriarch FILES_MATCHING PATTERN "*.md" PATTERN "*.png")

# One unit for the one node of a host, and a template for several: matriarch@orders runs /etc/matriarch/orders.yml.
file(READ ${packaging}/matriarch.service unit)
string(REPLACE "/etc/matriarch/node.yml" "/etc/matriarch/%i.yml" unit "${unit}")
string(REPLACE "high availability for PostgreSQL" "high availability for PostgreSQL (%i)" unit "${unit}")
file(CONFIGURE OUTPUT ${made}/matriarch@.service CONTENT "${unit}" @ONLY)
install(FILES ${packaging}/matriarch.service ${made}/matriarch@.service DESTINATION lib/systemd/system COMPONENT matriarch)

install(FILES ${packaging}/completion/matriarch.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME matriarch COMPONENT matriarch)
install(FILES ${packaging}/completion/matriarch.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions RENAME _matriarch COMPONENT matriarch)
install(FILES ${packaging}/completion/matriarch.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d COMPONENT matriarch)

# Debian wants it compressed, and always to the same bytes.
file(READ ${packaging}/man/commands.roff commands)
configure_file(${packaging}/man/matriarch.1.in ${made}/matriarch.1 @ONLY)
execute_process(COMMAND gzip -9nc ${made}/matriarch.1 OUTPUT_FILE ${made}/matriarch.1.gz COMMAND_ERROR_IS_FATAL ANY)
install(FILES ${made}/matriarch.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT matriarch)

# Patroni's names, for files and scripts that use them.
file(MAKE_DIRECTORY ${made}/names)
foreach(name patroni patronictl patroni_raft_controller patroni_barman patroni_wale_restore patroni_aws)
  file(CREATE_LINK matriarch ${made}/names/${name} SYMBOLIC)
endforeach()
install(DIRECTORY ${made}/names/ DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT patroni-names)
file(CREATE_LINK matriarch ${made}/patronictl SYMBOLIC)
install(FILES ${made}/patronictl DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT patroni-names)

foreach(component matriarch patroni-names)
  set(package matriarch)
  if(component STREQUAL patroni-names)
    set(package matriarch-patroni-names)
  endif()
  install(FILES ${packaging}/debian/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package} COMPONENT ${component})
  install(FILES ${stamped}/changelog.gz DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package} COMPONENT ${component})
  install(FILES ${packaging}/debian/${package}.lintian-overrides DESTINATION ${CMAKE_INSTALL_DATADIR}/lintian/overrides RENAME ${package} COMPONENT ${component})
endforeach()

include(cmake/package.cmake)
