# To be sourced: packages of other Debian suites, without a trace in the machine's own apt.
# shellcheck shell=bash

# Such as debian-12.
this_system() (
  [[ ! -r /etc/os-release ]] || source /etc/os-release
  echo "${ID:-unknown}-${VERSION_ID:-unknown}"
)

# Tests that run side by side ask for the same programs: the second waits for the first, and finds them there.
one_at_a_time() {
  local lock
  mkdir -p build
  exec {lock}> "build/${0##*/}.lock"
  flock "$lock"
}

# The address that this machine takes Debian from.
debian_mirror() {
  apt-get indextargets --no-release-info --format '$(REPO_URI)|$(RELEASE)' 'Created-By: Packages' |
    awk -F'|' '$2 ~ /^(bookworm|stable|oldstable)$/ && !found { print $1; found = 1 } END { exit !found }' ||
    { echo "apt has no source for bookworm" >&2; return 1; }
}

# All of Debian 12 that this machine has, updates included, as the lines of a sources.list.
debian_sources() {
  apt-get indextargets --format 'deb $(REPO_URI) $(CODENAME) main' 'Created-By: Packages' 'Origin: Debian' 'Component: main' | grep ' bookworm' ||
    { echo "apt knows no bookworm of Debian; if it should: apt-get update" >&2; return 1; }
}

# private_apt DIRECTORY SUITE...: from now on apt reads these suites alone, with lists and cache of its own.
# APT_SOURCES: more lines for its sources.list. APT_ARCHITECTURE: another than this machine's.
private_apt() {
  local work=$1 keyring=/usr/share/keyrings/debian-archive-keyring.gpg mirror suite; shift
  [[ -r $keyring ]] || { echo "$keyring is missing: install debian-archive-keyring" >&2; return 1; }
  mirror=$(debian_mirror) || return 1
  mkdir -p "$work"/{etc/preferences.d,etc/apt.conf.d,lists/partial,cache/archives/partial}
  : > "$work/status"
  for suite in "$@"; do echo "deb [signed-by=$keyring] $mirror $suite main"; done > "$work/etc/sources.list"
  sed "s|^deb |&[signed-by=$keyring] |" <<< "${APT_SOURCES:-}" >> "$work/etc/sources.list"
  local architecture=${APT_ARCHITECTURE:-$(dpkg --print-architecture)}
  cat > "$work/apt.conf" <<CONF
APT::Architecture "$architecture";
APT::Architectures { "$architecture"; };
Dir::Etc "$work/etc";
Dir::Etc::SourceList "$work/etc/sources.list";
Dir::Etc::SourceParts "-";
Dir::State::Lists "$work/lists";
Dir::State::Status "$work/status";
Dir::Cache "$work/cache";
Acquire::Languages "none";
Acquire::IndexTargets::deb::DEP-11::DefaultEnabled "false";
Acquire::Retries "3";
Acquire::Check-Valid-Until "false";  // a frozen mirror or a wrong clock does no harm here; the signatures count
APT::Sandbox::User "root";
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
CONF
  export APT_CONFIG=$work/apt.conf
  apt-get update -qq -o APT::Update::Error-Mode=any
}
