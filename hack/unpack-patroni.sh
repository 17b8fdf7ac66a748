#!/usr/bin/env bash
# Unpacks Debian's Patroni and PostgreSQL into the given folder, for the suite "applications". Needs root on Debian 12.
#
# Only their libraries are installed, because the packages themselves would start services. Patroni comes from Debian 14 (forky):
# the version in Debian 12 does not log in again when it renews its lease (docs/operations/examples.md).
set -euo pipefail
cd "${1:?usage: unpack-patroni.sh FOLDER}"

apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 install --no-install-recommends --no-upgrade \
	libpq5 libreadline8 libxml2 python3-{click,dateutil,etcd,idna,prettytable,psutil,psycopg2,urllib3,yaml}
apt-get -qq download postgresql-15 postgresql-client-15

# The lists of the other release stay in this folder, so that the machine never installs from it.
mkdir -p lists/partial
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] http://deb.debian.org/debian forky main" >forky.list
forky=(-qq -o "Dir::Etc::SourceList=$PWD/forky.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD")
apt-get "${forky[@]}" update
apt-get "${forky[@]}" download patroni/forky

for package in ./*.deb; do
	dpkg-deb --show "$package"
	dpkg-deb --extract "$package" .
done
