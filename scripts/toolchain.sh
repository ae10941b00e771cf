# To be sourced: the compiler and CMake that scripts/fetch-toolchain has fetched come first, on a machine that needed them.
# shellcheck shell=bash
# Not below build/: the user postgres loads this libstdc++, and may not enter the sources if they lie in root's home.
toolchain=/opt/matriarch-toolchain
PATH=$toolchain/bin:$PATH
