#!/usr/bin/env bash
# guest.sh IMAGE PROGRAM SCRIPT runs a script in the virtual machine that guest-image.sh built in the folder IMAGE, with
# deploy/ and the unpacked archive in the folder PROGRAM. The machine has no network, and its writes are discarded.
set -euo pipefail
image=$1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

mkdir "$scratch/payload"
cp -r --parents deploy tests/Guest "$scratch/payload"
cp -r "$2/." "$scratch/payload/program"
chmod -R a+rX "$scratch/payload"
cp "$3" "$scratch/payload/run"
/usr/sbin/mkfs.ext4 -q -d "$scratch/payload" "$scratch/disk" 1G >/dev/null

# The masked services take minutes under emulation. Docker loads its own AppArmor profile.
boot=(root=/dev/vda rw console=ttyS0 quiet panic=-1 mitigations=off no_timer_check systemd.unit=payload.service)
boot+=("systemd.mask="{apparmor,ldconfig,systemd-hwdb-update,systemd-journal-catalog-update}.service)
timeout 30m qemu-system-x86_64 -accel tcg -cpu Westmere -m 4G -nodefaults -nic none -display none -serial stdio \
    -no-reboot -snapshot -drive "file=$image/disk,format=raw,if=virtio" -drive "file=$scratch/disk,format=raw,if=virtio" \
    -kernel "$image/kernel" -initrd "$image/initrd" -append "${boot[*]}" </dev/null | tee "$scratch/console"
grep -q 'the payload exited with 0' "$scratch/console"
