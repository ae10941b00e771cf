# Every library the project uses, with the reason beside it. All come from Debian's packages.
find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json url)  # Asio, Beast (HTTP), JSON, URL
find_package(OpenSSL 3 REQUIRED)                            # TLS, AEAD of the Raft transport
find_package(fmt REQUIRED)
find_file(DYGRAPHS dygraph.min.js PATHS /usr/share/javascript/dygraphs NO_CMAKE_FIND_ROOT_PATH REQUIRED)  # the dashboard's plots
find_package(spdlog REQUIRED)
set(spdlog spdlog::spdlog)
if(MATRIARCH_SANITIZE MATCHES "thread")  # it must see the reference counts by which the log's thread hands a logger back
  set(spdlog spdlog::spdlog_header_only)
endif()
find_package(yaml-cpp REQUIRED)
find_package(CLI11 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LIBPQ REQUIRED IMPORTED_TARGET libpq)
pkg_check_modules(LIBUV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET libcares)  # SRV records
pkg_check_modules(UTF8PROC REQUIRED IMPORTED_TARGET libutf8proc)  # characters, and their width on a terminal
pkg_check_modules(SASL REQUIRED IMPORTED_TARGET libsasl2)   # ZooKeeper's DIGEST-MD5
set_target_properties(PkgConfig::SASL PROPERTIES INTERFACE_LINK_LIBRARIES "${CMAKE_DL_LIBS}")  # see src/store/zookeeper/sasl.cpp
# Older releases can commit entries of an old term by counting replicas.
pkg_check_modules(RAFT REQUIRED IMPORTED_TARGET raft>=0.22.1)
# Linked into the program: bookworm itself has no such release, and a package of ours installs there.
find_library(RAFT_ARCHIVE libraft.a HINTS ${RAFT_LIBRARY_DIRS} REQUIRED)
set_target_properties(PkgConfig::RAFT PROPERTIES INTERFACE_LINK_LIBRARIES "${RAFT_ARCHIVE};PkgConfig::LIBUV;lz4")
target_link_options(PkgConfig::RAFT INTERFACE LINKER:--wrap=UvWriterInit,--wrap=electionStart)  # see src/consensus/raft/bridge.c

# The vocabulary: allowed in every room except guardian/.
add_library(matriarch_vocabulary INTERFACE)
target_link_libraries(matriarch_vocabulary INTERFACE fmt::fmt Boost::json)

# Asio as awaitable coroutines, without its deprecated parts.
add_library(matriarch_asio INTERFACE)
target_link_libraries(matriarch_asio INTERFACE Boost::headers Threads::Threads)
target_compile_definitions(matriarch_asio INTERFACE BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_NO_TS_EXECUTORS)
