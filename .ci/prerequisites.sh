# Sourced by .ci/run and .ci/long. Installs what the machine lacks with apt, or from conda-forge where Debian's package
# is missing or too old, and puts it on the PATH.

has() { command -v "$1" >/dev/null; }

install_debian() { # PACKAGE...
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"
}

install_conda() { # PROGRAM PACKAGE
  local prefix=$HOME/.cache/quorate-compat/$1
  if [ ! -x "$prefix/bin/$1" ]; then
    has micromamba || { echo "CI needs $2: put it on the PATH, or install micromamba" >&2; exit 1; }
    micromamba create -q -y -p "$prefix" -c conda-forge "$2"
  fi
  export PATH=$prefix/bin:$PATH
}

[ "$(id -u)" = 0 ] || { echo "CI mounts file systems and creates network namespaces: run it as root" >&2; exit 1; }

missing=()
has chromium || has google-chrome || missing+=(chromium)
has pk12util || missing+=(libnss3-tools)
has ip || missing+=(iproute2)
has setfacl || missing+=(acl)
has setpriv || missing+=(util-linux)
has cc || missing+=(gcc libc6-dev)
for program in curl git openssl shellcheck; do has "$program" || missing+=("$program"); done
python3 -c 'import ensurepip' 2>/dev/null || missing+=(python3-venv)
[ "${#missing[@]}" = 0 ] || install_debian "${missing[@]}"
# Only saves time, and Ubuntu has no such package.
has chromium-headless-shell || has google-chrome || install_debian chromium-headless-shell || true

(. tools/lib/find-jdk.sh) 2>/dev/null || install_conda java 'openjdk=25'
{ has npm && [[ $(node --version) =~ ^v([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge 20 ]; } || install_conda node 'nodejs>=20'
tools/lib/install-javascript
{ has go && [[ $(GOTOOLCHAIN=local go env GOVERSION) =~ ^go1\.([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge 26 ]; } ||
  install_conda go 'go-nocgo>=1.26'
has helm || install_conda helm kubernetes-helm
has minio || install_conda minio minio-server
has actionlint || install_conda actionlint actionlint
