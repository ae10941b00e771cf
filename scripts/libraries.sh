# To be sourced: Debian's packages of what the programs and their tests are linked with (except libraft), and its PostgreSQL.
# shellcheck shell=bash disable=SC2034
boost=1.81 postgresql=15
[[ $(this_system) != debian-13 ]] || boost=1.83 postgresql=17
libraries=(libboost{,-json,-url}"$boost"-dev libssl-dev libuv1-dev libpq-dev libkrb5-dev libc-ares-dev libsasl2-dev
  liblz4-dev libyaml-cpp-dev libcli11-dev libspdlog-dev libfmt-dev libutf8proc-dev libjs-dygraphs
  libgtest-dev libgmock-dev librapidcheck-dev libbenchmark-dev libtcmalloc-minimal4)
