#!/bin/sh
# Copies each host's folder to it over SSH, and runs the folder's script `install` there.
#
#   deploy [--no-start] [HOST...]      the default is every host in the folder nodes
#
# On each host, the SSH user must be root, or be allowed to use sudo without a password. ~/.ssh/config chooses that user.
set -eu
cd "$(dirname "$0")/nodes"

option=
if [ "${1:-}" = --no-start ]; then
    option=$1
    shift
fi
[ $# -gt 0 ] || set -- *
for host; do
    if [ ! -f "./$host/install" ]; then
        echo "deploy: there is no host \"$host\" in $PWD. Usage: deploy [--no-start] [HOST...]" >&2
        exit 2
    fi
done

# shellcheck disable=SC2016
remote='copy=$(mktemp -d) && trap "rm -rf $copy" EXIT && tar -xf - -C "$copy" && sh "$copy/install"'
for host; do
    # shellcheck disable=SC2029
    if ! tar -cf - -C "./$host" . | ssh -- "$host" "$remote $option"; then
        echo "deploy: $host failed, and the hosts after it were not tried. Correct the cause, and run this command again." >&2
        exit 1
    fi
done
