#!/usr/bin/env bash
# npm run kazoo [-- PYTEST ARGUMENTS]: runs the tests of kazoo, the Python client, against $ZOOKEEPER_CLUSTER_SIZE of
# our servers (default 3). The first run clones them from $KAZOO_REPOSITORY, a URL or a directory.
set -euo pipefail

repository=${KAZOO_REPOSITORY:-https://github.com/python-zk/kazoo}
commit=4476a3b7338656c9a1ed89f255f20d80cb0f630b
here=$(cd "$(dirname "$0")" && pwd)
tests=$here/../../node_modules/.cache/zoowalk-kazoo/$commit
python=/usr/bin/python3
packages=(python3-{pytest,pytest-timeout,objgraph,pure-sasl,pyjks,openssl,gevent,eventlet})

size=${ZOOKEEPER_CLUSTER_SIZE:-3}
# Kerberos is not supported.
left_out=(GSSAPI)
# This test needs a second server. It also fails against a single Apache server.
if [ "$size" = 1 ]; then left_out+=(update_host_list); fi

if ! "$python" -c 'import pytest, pytest_timeout, objgraph, puresasl, jks, OpenSSL, gevent, eventlet'; then
  echo "kazoo's tests need more Python packages: apt-get install ${packages[*]}" >&2
  exit 1
fi

[ -d "$tests" ] || git clone --quiet "$repository" "$tests"
git -C "$tests" checkout --quiet "$commit"

echo "Excluded: ${left_out[*]} (see scripts/kazoo/run.sh)"
cd "$tests"
expression=$(printf ' and not %s' "${left_out[@]}")
export PATH="$here:$PATH" ZOOKEEPER_CLASSPATH=none ZOOKEEPER_VERSION=3.9.5 ZOOKEEPER_CLUSTER_SIZE=$size
exec "$python" -m pytest --override-ini=log_cli=false --quiet -k "${expression# and }" "$@"
