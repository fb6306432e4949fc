# shellcheck shell=bash
# Installs the units as deploying.md and backup.md say, and runs them under systemd.
source tests/Guest/checks.sh || exit
trap '(($? == 0)) || journalctl --unit "trefoil*" | grep -Ev "event loop took|audit:" | tail -n 60' EXIT

property() { systemctl show --value --property "$2" "$1"; }
redis() { REDISCLI_AUTH=$(<password) redis-cli --tls --cacert certs/ca.crt -h 192.0.2.1 "$@"; }
configure() { sed 's/^bind.*/bind = "192.0.2.1"/; s/^seeds.*/seeds = ["192.0.2.1"]/' "deploy/systemd/$1" >"/etc/trefoil/$1"; }

step "a node starts"
ip address add 192.0.2.1/32 dev lo
mv program /opt/trefoil
/opt/trefoil/trefoil cert init 192.0.2.1 >/dev/null
echo s3cret >password
mkdir /etc/trefoil
useradd --system --home-dir /var/lib/trefoil --shell /usr/sbin/nologin trefoil
cp -r certs/192.0.2.1 /etc/trefoil/certs
install -m 600 password /etc/trefoil/
configure node.toml
install -m 644 deploy/systemd/trefoil{,-gateway}.service /etc/systemd/system/
systemctl enable --now trefoil
eventually prints ready property trefoil StatusText
prints OK redis set greeting hello
prints hello redis eval "return redis.call('get', KEYS[1])" 1 greeting
eventually prints '*assertions: HTTP*time series: HTTP*' journalctl --unit trefoil
prints trefoil stat -c %U "/proc/$(property trefoil MainPID)"

step "it is restarted after a crash"
kill -KILL "$(property trefoil MainPID)"
eventually prints 1 property trefoil NRestarts
eventually prints hello redis get greeting

step "it stops cleanly, and is not restarted after a configuration error"
systemctl stop trefoil
prints success property trefoil Result
echo 'no_such_setting = 1' >>/etc/trefoil/node.toml
if systemctl start trefoil 2>/dev/null; then exit 1; fi
prints 2 property trefoil ExecMainStatus
prints failed property trefoil SubState
configure node.toml
systemctl restart trefoil
eventually prints hello redis get greeting

step "a gateway serves it"
configure gateway.toml
echo 'resp_port = 6380' >>/etc/trefoil/gateway.toml
systemctl enable --now trefoil-gateway
eventually prints hello redis -p 6380 get greeting
systemctl stop trefoil-gateway
prints success property trefoil-gateway Result

step "the timer makes up for last night's backup, beside the archiver"
mkdir -p /var/lib/systemd/timers
touch -d '2 days ago' /var/lib/systemd/timers/stamp-trefoil-backup-create.timer
useradd --system --shell /usr/sbin/nologin trefoil-backup
install -d -m 700 -o trefoil-backup /var/backups/trefoil
install -m 600 deploy/systemd/backup.env /etc/trefoil/
cp -r deploy/systemd/trefoil-backup-* /etc/systemd/system/
systemctl enable --now trefoil-backup-archive.service trefoil-backup-{create,check,verify}.timer
eventually prints '*backup complete*Finished*' journalctl --unit trefoil-backup-create
eventually systemctl start trefoil-backup-check
systemctl start trefoil-backup-verify
eventually prints '*all intact*' journalctl --unit trefoil-backup-verify
prints 0 property trefoil-backup-archive NRestarts
systemctl stop trefoil-backup-archive
prints '' systemctl --failed --no-legend list-units 'trefoil*'
