# Sourced by tools/setup and tools/fetch-deps: packages of another suite of Debian than the
# machine's, through a private apt root, verified by Debian's keyring.
#
# Invariant: nothing is installed, and the machine's own apt state is left alone. The caller defines
# `refuse`. No mirror is built in: it is $ROULETTE_DEBIAN_MIRROR, the machine's own, or
# the one that the machine's debootstrap would use.
set -euo pipefail

# Ubuntu's apt knows no mirror of Debian, but its package debootstrap does. That is only read.
mirror_of_debootstrap() (
  local folder
  folder=$(mktemp -d) && trap 'rm -rf "$folder"' EXIT && chmod 755 "$folder" && cd "$folder" &&
    apt-get -q download debootstrap </dev/null >/dev/null 2>&1 &&
    dpkg-deb -x debootstrap_*.deb unpacked || return 0
  sed -n '/^DEF_MIRROR=/{s/^[^=]*=//; s/"//g; p; q}' unpacked/usr/sbin/debootstrap
)

# Prints nothing if it finds none.
debian_mirror() {
  if [ -n "${ROULETTE_DEBIAN_MIRROR:-}" ]; then
    echo "$ROULETTE_DEBIAN_MIRROR"
    return
  fi
  local codename='' own
  if [ -r /etc/os-release ]; then
    codename=$(. /etc/os-release && [ "${ID:-}" = debian ] && echo "${VERSION_CODENAME:-}") || true
  fi
  # The first form needs no package lists; the second finds a suite that is called `stable`.
  own=$({
    apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: ${codename:-none}" \
      'Component: main' | sort -u
    apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' 'Component: main' | sort -u
  } | sed -n 1p)
  if [ -n "$own" ]; then echo "$own"; else mirror_of_debootstrap; fi
}

# A private apt root: own sources, lists, cache and dpkg status. The machine's way to its mirror
# (proxies, retries, time-outs) is taken over; its hooks, pins and sources are not. $1: the folder,
# $2: the suite. Use it with APT_CONFIG=$1/apt.conf.
make_private_root() {
  local root=$1 suite=$2 mirror keyring=/usr/share/keyrings/debian-archive-keyring.gpg
  mirror=$(debian_mirror)
  [ -n "$mirror" ] || refuse "some packages come from Debian's suite $suite, and apt knows no" \
    "mirror of Debian: run apt-get update, or set ROULETTE_DEBIAN_MIRROR to the URL of one"
  [ -r "$keyring" ] || refuse "$keyring is missing: apt-get install debian-archive-keyring"
  mkdir -p "$root"/{etc,state/lists/partial,cache/archives/partial,log}
  # apt fetches as the user _apt, who must reach its partial folders.
  chmod 755 "$root"
  echo "deb [signed-by=$keyring] $mirror $suite main" >"$root/etc/sources.list"
  # Nothing counts as installed, so that bitcoind's whole closure with its own libc is fetched; but
  # the machinery for services is declared present, since no service is ever set up from here.
  cat >"$root/status" <<STATUS
Package: no-services
Status: install ok installed
Architecture: all
Version: 1
Maintainer: none
Provides: debconf, debconf-2.0, systemd, systemd-sysusers, systemd-tmpfiles
Description: stands for what would set up services

STATUS
  {
    apt-config dump | grep -E '^(Acquire|APT::Sandbox|APT::Architecture)\b' || true
    cat <<CONF
Dir::Etc::main "/dev/null";
Dir::Etc::parts "/dev/null";
Dir::Etc::sourcelist "$root/etc/sources.list";
Dir::Etc::sourceparts "/dev/null";
Dir::Etc::preferences "/dev/null";
Dir::Etc::preferencesparts "/dev/null";
Dir::State "$root/state";
Dir::State::status "$root/status";
Dir::Cache "$root/cache";
Dir::Log "$root/log";
Acquire::Languages "none";
Acquire::Retries "3";
APT::Install-Recommends "false";
APT::Install-Suggests "false";
CONF
  } >"$root/apt.conf"
}
