#!/bin/sh
# Installs this folder as the configuration of the node on this host, and starts the node. The package must be installed.
#
#   install [--no-start]
#
# If the node is already set up, the script replaces only its certificates, and does not start or restart it.
set -eu
cd "$(dirname "$0")"
[ "$(id -u)" = 0 ] || exec sudo sh ./install "$@"
PATH=$PATH:/usr/local/bin:/usr/sbin:/sbin
etc=/etc/lattice

say() { echo "install: $(uname -n): $*"; }
fail() {
    say "$@" >&2
    exit 1
}
# Prints the value of a key in a configuration file.
value() { sed -n "s/^ *$1 *= *[\"']\\([^\"']*\\)[\"'].*/\\1/p" "$2"; }
# Prints the certificates of a PEM file, each on one line.
certificates() { tr -d '\r\n' <"$1" | grep -o 'BEGIN CERTIFICATE-----[^-]*'; }
# Prints the addresses of a host, each on one line.
addresses() { getent ahosts "$1" | cut -d ' ' -f 1; }
# Succeeds if a host has an address of this machine.
is_here() { addresses "$1" | grep -qx -e '127\..*' -e ::1 || addresses "$1" | grep -qFx "$local_addresses"; }

case $* in
    '' | --no-start) ;;
    *) fail "invalid arguments \"$*\": expected none, or --no-start" ;;
esac
if ! command -v lattice >/dev/null || ! getent passwd lattice >/dev/null; then
    fail "Lattice is not installed. Install its package first, as docs/install.md shows."
fi
[ -f lattice.toml ] || fail "this node's folder has no lattice.toml. Write one, as docs/change-members.md shows."
node=$(value node_id lattice.toml)

# The node's user gets its own copy, which is checked before anything is replaced.
install -d -m 0755 $etc
new=$(mktemp -d $etc/.new.XXXXXX)
trap 'rm -rf "$new"' EXIT
cp -R . "$new"
rm "$new/install"
chmod -R u=rwX,go= "$new"
chmod 0644 "$new/lattice.toml" "$new/tls/ca.crt"
chown -R lattice: "$new"
check() {
    (cd / && runuser -u lattice -- lattice config check "$new/lattice.toml" >/dev/null) ||
        fail "nothing was installed. Correct the cause above, on this host or in the node's folder."
}

if [ -f $etc/tls/server.crt ]; then
    present=$(value node_id $etc/lattice.toml)
    [ "$present" = "$node" ] ||
        fail "this folder is for the node $node, but $etc/lattice.toml has the node_id \"$present\". Nothing was changed. If $present was installed on this host by mistake, stop it, and move $etc/tls and the contents of /var/lib/lattice aside."
    certificates $etc/tls/ca.crt | grep -qFx "$(certificates tls/ca.crt)" ||
        fail "this folder has another CA than $etc/tls, so the other nodes would refuse its certificate. Nothing was changed. Renew certificates with \`lattice cert renew\`, in the directory from which the node was installed. To set this host up for a new cluster, stop the node, and move $etc/tls and the contents of /var/lib/lattice aside."
    if [ "$(value name lattice.toml)" != "$(value name $etc/lattice.toml)" ]; then
        fail "this folder is for another cluster than $etc/lattice.toml. Nothing was changed."
    fi
    check
    for file in ca.crt server.key server.crt; do
        mv "$new/tls/$file" $etc/tls/
    done
    say "the certificates of $node are up to date. A running node reloads them within seconds."
    cmp -s lattice.toml $etc/lattice.toml ||
        say "$etc/lattice.toml differs from this folder's, and was not replaced. To change a setting, edit that file and restart the node."
    exit 0
fi

# A name may lead to this machine through NAT. The folder is therefore refused only if another node's name leads here, and its own does not.
local_addresses=$(hostname -I 2>/dev/null | tr ' ' '\n' | grep . || true)
peers=$(grep '^ *peers *=' lattice.toml | grep -o '"[^"]*"' | tr -d '"[]' | sed 's/:[0-9]*$//')
host=$(echo "$peers" | awk -F = -v node="$node" '$1 == node { print $2 }')
if [ -n "$local_addresses" ] && [ -n "$host" ] && [ -n "$(addresses "$host")" ] && ! is_here "$host"; then
    for peer in $peers; do
        ! is_here "${peer#*=}" ||
            fail "this folder is for the host $host, but this machine has the address of ${peer#*=}. Nothing was changed. Run the script in the folder of ${peer#*=} here, or correct the hosts' addresses."
    done
fi
for directory in "$(value data_dir lattice.toml)" "$(value wal_dir lattice.toml)"; do
    [ ! -e "$directory/IDENTITY" ] ||
        fail "$directory has the data of another node. Nothing was changed. If you no longer need that node, stop it, and move the contents of /var/lib/lattice aside."
done
backup=$(value to lattice.toml)
case $backup in
    /*)
        [ -d "$(dirname "$backup")" ] ||
            fail "the backup's folder $backup cannot be created, because $(dirname "$backup") does not exist. Mount the shared file system on every host."
        [ -d "$backup" ] || install -d -o lattice -g lattice -m 0700 "$backup"
        ;;
esac
check

# The certificates come last, because they mark the node as set up.
chown root: "$new/lattice.toml"
find "$new" -mindepth 1 -maxdepth 1 ! -name tls -exec mv --backup=numbered -t $etc {} +
mv -T --backup=numbered "$new/tls" $etc/tls
if [ $# -gt 0 ]; then
    say "$node is installed. Start it with: systemctl enable --now lattice"
else
    systemctl enable --now lattice || fail "$node is installed, but its service did not start. Start it with: systemctl enable --now lattice"
    say "$node is installed and started"
fi
