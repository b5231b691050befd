#!/usr/bin/env bash
# npm run setup:peers: installs the missing third-party programs that the tests use, from Debian's packages. Without
# them, `npm test` still runs and reports what it skipped.
set -euo pipefail

packages=(
  zookeeper               # Apache's server and its shell, zkCli (with Java)
  zookeeper-bin           # the C client
  python3-kazoo           # the Python client
  python3-pytest          # to run the site's pytest example
  junit5                  # to run the site's JUnit example
  libjackson2-databind-java # the JSON parser in that example
  libcurator-recipes-java # Curator, the fluent Java client
  libcurator-discovery-java # its service discovery
  default-jdk-headless    # to compile the tests' Curator programs
  chromium                # a browser
  collectd-core           # a metrics collector with a ZooKeeper plugin
  prometheus              # to scrape the metrics endpoint
  etcd-server             # etcd, for the comparison in chapter 33
  etcd-client             # etcdctl
  nghttp2-client          # to generate load for etcd
  systemd                 # to validate the unit file
)

if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
  echo 'setup:peers: apt-get not found; this script supports only Debian. The tests skip whatever needs a missing' >&2
  echo 'program. On another system, install Apache ZooKeeper 3.8, its C client and kazoo at the paths listed in' >&2
  echo 'chapters/testing/peers/peers.node.ts.' >&2
  exit 1
fi

missing=()
for package in "${packages[@]}"; do
  status=$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null || true)
  [ "$status" = installed ] || missing+=("$package")
done

if [ ${#missing[@]} -eq 0 ]; then
  echo "setup:peers: already installed: ${packages[*]}"
  exit 0
fi

if [ "$(id -u)" -ne 0 ]; then
  echo "setup:peers: only root can install packages. Missing: ${missing[*]}" >&2
  echo "Run: sudo npm run setup:peers" >&2
  exit 1
fi

echo "setup:peers: installing ${missing[*]}"
export DEBIAN_FRONTEND=noninteractive
apt-get update
apt-get install --yes --no-install-recommends "${missing[@]}"
