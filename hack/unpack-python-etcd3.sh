#!/usr/bin/env bash
# Unpacks the libraries of the manual's Python client into the given directory, for the suite "applications". Needs root on Debian 12.
# docs/operations/clients.md names the pinned versions.
set -euo pipefail
mkdir -p "${1:?usage: unpack-python-etcd3.sh DIRECTORY}"
cd "$1"

apt-get -qq update
if [[ ! -x /usr/bin/python3 ]]; then
	DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 install --no-install-recommends python3
fi
apt-get -qq download 'python3-etcd3=0.12.0-*' 'python3-grpcio=1.51.1-*' 'python3-protobuf=3.21.12-*' python3-{six,tenacity} \
	libabsl20220623 libc-ares2 libprotobuf32 libre2-9

for package in ./*.deb; do
	dpkg-deb --extract "$package" .
	rm "$package"
done
ln -sfn usr/lib/*-linux-gnu native # the same path on each architecture
