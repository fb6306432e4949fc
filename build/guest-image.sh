#!/usr/bin/env bash
# Builds in artifacts/guest the virtual machine in which the soak runs the systemd units and Docker: a kernel, an initrd
# and a disk with Debian 13. At boot it runs /payload/run from its second disk, prints the exit code and powers off.
set -euo pipefail
folder=$(dirname "$(dirname "$(readlink -f "$0")")")/artifacts/guest
root=$folder/root
if cmp -s "$0" "$folder/built-by"; then exit; fi
rm -rf --one-file-system "$folder"
mkdir -p "$folder"

# The system is packed before it gets a kernel and services. That archive is the base image, since there is no registry.
packages='linux-image-cloud-amd64 systemd-sysv dbus udev iproute2 docker.io docker-cli docker-compose apparmor redis-tools'
# shellcheck disable=SC2016 # Each hook gets the root as its own $1.
unshare --mount mmdebstrap --quiet --variant=apt --architectures=amd64 \
    --include=ca-certificates,openssl,passwd,tzdata,tzdata-legacy \
    --dpkgopt=force-unsafe-io --dpkgopt='path-exclude=/usr/share/'{doc,locale}'/*' \
    --customize-hook='tar -cf "$1/srv/base.tar" -C "$1" --one-file-system --exclude=./srv/base.tar \
        --exclude="./var/cache/apt/*" --exclude="./var/lib/apt/lists/*" --exclude="./etc/apt/sources.list*" .' \
    --customize-hook="APT_CONFIG=\$MMDEBSTRAP_APT_CONFIG apt-get install -y -qq -o DPkg::Chroot-Directory=\"\$1\" $packages" \
    trixie "$root" >"$folder/log" 2>&1 || {
    tail -n 30 "$folder/log" >&2
    exit 1
}

echo guest >"$root/etc/hostname"
echo '127.0.0.1 localhost guest' >"$root/etc/hosts"
: >"$root/etc/resolv.conf"
echo '/dev/vdb /payload ext4 defaults,x-systemd.device-timeout=0' >"$root/etc/fstab"
cat >"$root/etc/systemd/system/payload.service" <<'UNIT'
[Unit]
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
Wants=dbus.service

[Service]
WorkingDirectory=/payload
Environment=HOME=/root
ExecStart=/bin/sh -c '{ bash run; echo "the payload exited with $?"; } 2>&1 | cat >/dev/ttyS0; sleep 1'
UNIT

cp "$root"/boot/vmlinuz-* "$folder/kernel"
cp "$root"/boot/initrd.img-* "$folder/initrd"
/usr/sbin/mkfs.ext4 -q -d "$root" "$folder/disk" 16G
rm -rf --one-file-system "$root"
cp "$0" "$folder/built-by"
