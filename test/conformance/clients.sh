#!/usr/bin/env bash
# Unpacks the real clients and servers that the acceptance tests run into .cache/clients. They come from Debian,
# conda-forge, npm, PyPI and Go's module proxy.
# Only debootstrap is installed on the system, and a second run does nothing.
#   clients.sh          prints the folder
#   clients.sh --env    prints the variables that name each program
# A row of `wanted` is a folder: its name, the suite, the packages that are unpacked into it together. A released suite
# fixes the versions of its packages, except that of Chromium. `PACKAGE=VERSION` rejects any other upstream version.
# Debian deletes replaced packages from sid, so its rows name no patch version, and `locate` has substitutes for them.
# shellcheck disable=SC2086,SC2116 # Lists of packages are split into words, and echo joins their lines.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
# Some programs record their own path, which must not depend on a link in the checkout.
cache=$(realpath --canonicalize-missing .cache/clients)
# The mirror that this machine's apt is set up with; it has every suite.
# shellcheck disable=SC2016 # apt expands $(SITE).
mirror="${KEELSON_DEBIAN_MIRROR:-$(apt-get indextargets --format '$(SITE)' 'Created-By: Packages' | grep -m1 -E '/debian/?$' || true)}"
[ -n "$mirror" ] || { echo 'clients: apt names no Debian mirror; set KEELSON_DEBIAN_MIRROR to one' >&2; exit 1; }
mirror="${mirror%/}"

# Python and PostgreSQL come with their libraries, so that they run on any machine.
python='python3.11 python3.11-minimal libpython3.11-minimal libpython3.11-stdlib libexpat1 libffi8 libssl3 zlib1g libbz2-1.0 liblzma5
  python3-six python3-urllib3 python3-pkg-resources'
etcd_python='python3-etcd3 python3-grpcio python3-protobuf python3-tenacity libabsl20220623 libc-ares2 libre2-9 libprotobuf32
  python3-etcd3gw python3-requests python3-futurist python3-pbr python3-certifi python3-charset-normalizer python3-idna python3-chardet'
kubernetes_python='python3-kubernetes python3-google-auth python3-cachetools python3-pyasn1 python3-pyasn1-modules python3-rsa
  python3-requests-oauthlib python3-oauthlib python3-websocket'
patroni='patroni python3-etcd python3-cdiff python3-click python3-colorama python3-dateutil python3-prettytable python3-wcwidth python3-psutil
  python3-yaml libyaml-0-2 python3-psycopg2 libpq5 python3-dnspython'
postgres='postgresql-15 postgresql-client-15 libpq5 libicu72 libxml2 libldap-2.5-0 libsasl2-2 liblz4-1 libzstd1 libpam0g libgssapi-krb5-2
  libkrb5-3 libk5crypto3 libkrb5support0 libkeyutils1 libcom-err2 libssl3 libreadline8 libtinfo6 libuuid1 libaudit1 libcap-ng0
  libsystemd0 libcap2 libgcrypt20 libgpg-error0 libgnutls30 libnettle8 libhogweed6 libidn2-0 libtasn1-6 libp11-kit0 libunistring2 libgmp10'
ruby='ruby3.1 libruby3.1 ruby-kubeclient ruby-jsonpath ruby-multi-json ruby-rest-client ruby-http-accept ruby-http-cookie ruby-domain-name ruby-unf
  ruby-unf-ext ruby-mime-types ruby-mime-types-data ruby-netrc ruby-recursive-open-struct ruby-http ruby-http-form-data ruby-http-parser ruby-addressable
  ruby-public-suffix ruby-ffi ruby-ffi-compiler libhttp-parser2.9 libffi8 libyaml-0-2 libssl3 libgmp10 zlib1g libcrypt1 libgdbm6 libreadline8 libtinfo6 libstdc++6 libgcc-s1'
chromium='chromium-headless-shell chromium-common libasound2 libasyncns0 libatk1.0-0 libatspi2.0-0 libblkid1 libbrotli1 libbsd0 libcap2 libdav1d6 libdbus-1-3
  libdouble-conversion3 libdrm2 libexpat1 libffi8 libflac12 libfontconfig1 libfreetype6 libgbm1 libgcrypt20 libglib2.0-0 libgpg-error0 libgraphite2-3
  libharfbuzz-subset0 libharfbuzz0b libjpeg62-turbo liblz4-1 liblzma5 libmd0 libminizip1 libmount1 libmp3lame0 libmpg123-0 libnspr4 libnss3 libogg0
  libopenh264-7 libopus0 libpcre2-8-0 libpng16-16 libpulse0 libselinux1 libsndfile1 libsystemd0 libudev1 libvorbis0a libvorbisenc2 libwayland-server0
  libx11-6 libx11-xcb1 libxau6 libxcb1 libxcomposite1 libxdamage1 libxdmcp6 libxext6 libxfixes3 libxi6 libxkbcommon0 libxnvctrl0 libxrandr2 libxrender1
  libzstd1 zlib1g'
node='containerd runc libseccomp2 containernetworking-plugins busybox-static iptables libip4tc2 libip6tc2 libxtables12 netbase'
haproxy='haproxy libcrypt1 liblua5.3-0 libopentracing-c-wrapper0 libopentracing1 libpcre2-8-0 libssl3 libsystemd0 libcap2 libgcrypt20 libgpg-error0
  liblz4-1 liblzma5 libzstd1'
wanted="etcd|trixie|etcd-server=3.5.16
etcdctl|trixie|etcd-client=3.5.16
etcd-3.4|bookworm|etcd-server=3.4.23 etcd-client=3.4.23
etcd-new|sid|etcd-server=3.5 etcd-client=3.5
kubectl|trixie|kubectl=1.32.3
kubectl-new|sid|kubectl=1.36
python|bookworm|$(echo $python $etcd_python $patroni)
python-kubernetes|bookworm|$(echo $kubernetes_python)
postgres|bookworm|$(echo $postgres)
ruby|bookworm|$(echo $ruby)
chromium|bookworm|$(echo $chromium)
node|bookworm|$(echo $node)
containerd|sid|containerd=2
registry|bookworm|docker-registry
haproxy|bookworm|$(echo $haproxy)
prometheus|bookworm|prometheus"

index() { # suite -> path of a file with each package's name, path and checksum, fetched once a run
  local file="$scratch/$1.index"
  if [ ! -s "$file" ]; then
    echo "clients: reading the package index of $1" >&2
    curl -fsS --retry 3 -m 180 "$mirror/dists/$1/main/binary-$(dpkg --print-architecture)/Packages.xz" | xz -dc |
      awk '/^Package: /{p=$2} /^Filename: /{f=$2} /^SHA256: /{s=$2} /^$/{print p, f, s} END{print p, f, s}' > "$file" || exit
  fi
  echo "$file"
}

lookup() { # suite package[=version] -> the package's path and checksum, if the suite has that version
  local file path sum
  file=$(index "$1") || exit
  read -r path sum < <(awk -v p="${2%=*}" '$1 == p {print $2, $3; exit}' "$file") || return 0
  if [[ $2 != *=* || $path == */"${2/=/_}"[.+~-]* ]]; then echo "$path $sum"; fi
}

# When sid has replaced a version, it comes from an older suite. If none has it, the tests get the newest version.
locate() { # suite package[=version] -> the package's path and checksum
  local suites=$1 suite found
  [ "$1" != sid ] || suites='sid forky trixie'
  for suite in $suites; do
    found=$(lookup "$suite" "$2") || exit
    [ -z "$found" ] || { echo "$found"; return; }
  done
  for suite in $suites; do
    found=$(lookup "$suite" "${2%=*}") || exit
    [ -n "$found" ] || continue
    echo "clients: $suite now has ${found% *}; change $2 in test/conformance/clients.sh, and run the acceptance tests" >&2
    [ "$1" = sid ] || exit 1
    echo "$found"
    return
  done
  echo "clients: $1 has no package $2" >&2
  exit 1
}

unpack() { # folder suite package[=version]
  local found path sum
  found=$(locate "$2" "$3")
  read -r path sum <<< "$found"
  echo "clients: fetching $path" >&2
  curl -fsS --retry 3 -m 300 "$mirror/$path" -o "$scratch/package.deb"
  echo "$sum  $scratch/package.deb" | sha256sum --quiet -c - >&2
  dpkg-deb -x "$scratch/package.deb" "$1"
}

holds() { # folder suite packages: whether all of them are in it, perhaps among others
  local stamp package
  stamp=" $(cat "$1/.done" 2>/dev/null) "
  for package in "$2" $3; do [[ $stamp == *" $package "* ]] || return 1; done
}

fetch() { # name suite packages: whole or not at all, and again when the row wants more
  local target="$cache/$1" package
  holds "$target" "$2" "$3" && return 0
  rm -rf "$target" "$scratch/tree" && mkdir -p "$scratch/tree"
  for package in $3; do unpack "$scratch/tree" "$2" "$package"; done
  echo "$2 $3" > "$scratch/tree/.done"
  mv "$scratch/tree" "$target"
}

for tool in curl xz dpkg-deb flock; do
  command -v "$tool" >/dev/null || { echo "clients: '$tool' is needed (Debian packages: curl xz-utils dpkg util-linux)" >&2; exit 1; }
done
mkdir -p "$cache"
exec 9> "$cache/.lock" && flock 9 # two runs at once fetch each thing once
scratch=$(mktemp -d "$cache/.fetching-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
while IFS='|' read -r name suite packages; do fetch "$name" "$suite" "$packages"; done <<< "$wanted"

# Each folder is fetched again when its packages change.
from_npm() { # name packages
  [ "$(cat "$cache/$1/.done" 2>/dev/null)" != "$2" ] || return 0
  echo "clients: fetching the npm packages $2" >&2
  mkdir -p "$cache/$1"
  # The date fixes the versions of their dependencies.
  npm install --prefix "$cache/$1" --before 2027-01-01 --no-save --no-audit --no-fund --ignore-scripts --loglevel=error $2 >&2
  echo "$2" > "$cache/$1/.done"
}

from_conda() { # name packages
  [ "$(cat "$cache/$1/.done" 2>/dev/null)" != "$2" ] || return 0
  command -v micromamba >/dev/null || { echo "clients: micromamba is not installed, so the tests lack $2" >&2; return 0; }
  echo "clients: fetching the conda-forge packages $2" >&2
  rm -rf "${cache:?}/$1"
  micromamba create --yes --quiet --prefix "$cache/$1" --override-channels --channel conda-forge $2 >&2
  echo "$2" > "$cache/$1/.done"
}

from_pypi() { # name requirements
  ! cmp --silent "$cache/$1/.done" "$2" || return 0
  echo "clients: fetching the Python packages of $2" >&2
  python3 -m venv --clear "$cache/$1"
  "$cache/$1/bin/python" -m pip install --quiet --disable-pip-version-check --no-deps --only-binary :all: -r "$2" >&2
  cp "$2" "$cache/$1/.done"
}

# Tests build their Go programs in namespaces without a network.
if command -v go >/dev/null; then bash test/conformance/go/go.sh mod download >&2; fi
from_pypi pypi test/conformance/failover/requirements.txt
from_npm npm 'etcd3@1.1.2 @kubernetes/client-node@1.4.0 @bufbuild/cel-spec@0.6.1 vitest@3.2.4'
from_npm jest jest@30.5.2
from_conda conda 'minio-server=2025.01.20.14.49.07 kubernetes-server=1.34.3 kubernetes-node=1.34.3 kubernetes-client=1.34.3'
from_conda helm kubernetes-helm=4.2.0
from_conda old-kubelet kubernetes-node=1.33.4
from_conda runc runc=1.4.1
from_conda rclone rclone=1.73.3
from_conda argocd 'argocd-cli=3.4.3 redis-server=8.8.0'
if [ -e "$cache/conda/.done" ] && [ "$EUID" = 0 ]; then bash test/conformance/machines/root.sh "$cache" "$mirror"; fi

# A variable that is already set names another build of the program.
program() { # variable file
  local path="${!1:-$cache/conda/bin/$2}"
  if [ -n "${!1:-}" ] || [ -x "$path" ]; then echo "$1=$path"; fi
}

if [ "${1:-}" = --env ]; then
  echo "KEELSON_TEST_ETCD=$cache/etcd/usr/bin/etcd"
  echo "KEELSON_TEST_ETCDCTL=$cache/etcdctl/usr/bin/etcdctl"
  echo "KEELSON_TEST_KUBECTL=$cache/kubectl/usr/bin/kubectl"
  echo "KEELSON_TEST_KUBECTL_NEW=$cache/kubectl-new/usr/bin/kubectl"
  echo "KEELSON_TEST_CLIENTS=$cache"
  program KEELSON_TEST_KUBE_APISERVER kube-apiserver
  program KEELSON_TEST_KUBE_CONTROLLER_MANAGER kube-controller-manager
  program KEELSON_TEST_KUBE_SCHEDULER kube-scheduler
  program KEELSON_TEST_KUBELET kubelet
  program KEELSON_TEST_KUBE_PROXY kube-proxy
  program KEELSON_TEST_KUBEADM kubeadm
  program KEELSON_TEST_MINIO minio
else
  echo "$cache"
fi
