# Sourced by the scripts in tools/ that run the C programs in tools/lib.

quorate_native() { # NAME: compiles tools/lib/NAME.c to target/native/NAME, unless that is up to date
  local source=$QUORATE_HOME/tools/lib/$1.c program=$QUORATE_HOME/target/native/$1
  [ ! "$program" -nt "$source" ] || return 0
  command -v cc >/dev/null || { echo "$1 requires a C compiler: install gcc or clang." >&2; return 1; }
  mkdir -p "${program%/*}"
  cc -O2 -Wall -Wextra -o "$program.$$" "$source" && mv "$program.$$" "$program"
}
