# Debian packages: ./package
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME matriarch)
set(CPACK_PROJECT_CONFIG_FILE ${stamped}/package.cmake)  # the version of what was built
set(CPACK_PACKAGE_CONTACT "Matriarch <matriarch@localhost.localdomain>")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_COMPONENTS_ALL matriarch patroni-names)
set(CPACK_COMPONENTS_GROUPING IGNORE)

set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_MATRIARCH_PACKAGE_NAME matriarch)
set(CPACK_DEBIAN_MATRIARCH_DESCRIPTION "high availability for PostgreSQL
Automatic failover with fencing, backups with point-in-time recovery,
connection pooling and upgrades for PostgreSQL. Has a built-in Raft store, and
reads Patroni's configuration files.")
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  set(CPACK_DEBIAN_MATRIARCH_PACKAGE_ARCHITECTURE arm64)
endif()
set(CPACK_DEBIAN_MATRIARCH_PACKAGE_DEPENDS "postgresql-common, libsasl2-2, libsasl2-modules")  # the user of the service; DIGEST-MD5 for ZooKeeper
if(MATRIARCH_PORTABLE)
  string(APPEND CPACK_DEBIAN_MATRIARCH_PACKAGE_DEPENDS ", libc6 (>= 2.34), libgcc-s1, libpq5 (>= 10), libssl3t64 | libssl3")
else()
  set(CPACK_DEBIAN_MATRIARCH_PACKAGE_SHLIBDEPS ON)
endif()
set(CPACK_DEBIAN_MATRIARCH_PACKAGE_RECOMMENDS "postgresql-client, iproute2")  # `route console` runs psql, and a router agent runs ss
set(CPACK_DEBIAN_MATRIARCH_PACKAGE_SUGGESTS postgresql)  # it starts a server, which an application's host must not get
set(CPACK_DEBIAN_MATRIARCH_DEBUGINFO_PACKAGE ON)
set(CPACK_DEBIAN_MATRIARCH_PACKAGE_CONTROL_EXTRA ${PROJECT_SOURCE_DIR}/packaging/debian/preinst ${PROJECT_SOURCE_DIR}/packaging/debian/postinst
                                                 ${PROJECT_SOURCE_DIR}/packaging/debian/prerm ${PROJECT_SOURCE_DIR}/packaging/debian/postrm)

set(CPACK_DEBIAN_PATRONI-NAMES_PACKAGE_NAME matriarch-patroni-names)
set(CPACK_DEBIAN_PATRONI-NAMES_PACKAGE_ARCHITECTURE all)
set(CPACK_DEBIAN_PATRONI-NAMES_DESCRIPTION "Matriarch under the names of Patroni's programs
Installs patroni, patronictl and Patroni's other program names as links to
matriarch, for scripts and systemd units that use these names.")
set(CPACK_DEBIAN_PATRONI-NAMES_PACKAGE_DEPENDS "matriarch (>= ${PROJECT_VERSION})")
set(CPACK_DEBIAN_PATRONI-NAMES_PACKAGE_CONTROL_EXTRA ${PROJECT_SOURCE_DIR}/packaging/debian/patroni-names/preinst
                                                     ${PROJECT_SOURCE_DIR}/packaging/debian/patroni-names/postrm)
include(CPack)
