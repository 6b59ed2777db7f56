#!/usr/bin/env bats
# ddb-service(7) on one host, under a real systemd.
# bats file_tags=long
# prepare: t/tools/earlier --all 72cd8ac3
load bash/helpers
load bash/boxes
load bash/versions

setup() {
	boxes_start a
	boxes_install a
}

serves() {
	unit_has a ddb ActiveState ^active && unit_has a ddb StatusText '^serving http[^;]*; version' && ddb_at a status -q
}

# Standard input becomes a drop-in.
drop_in() { # UNIT
	at a sh -c "mkdir -p /etc/systemd/system/$1.d && cat >/etc/systemd/system/$1.d/local.conf && systemctl daemon-reload"
}

@test "service: it starts, with a quiet journal, and returns after a kill, a crash and a shutdown" {
	at a systemctl enable --now ddb
	ddb_at a create notes --key id
	ddb_at a put notes '{"id":"1"}'
	at a systemctl reload ddb
	wait_for serves
	run -0 at a journalctl -u ddb
	assert_output --partial 'creates a new, empty one'
	refute_output --regexp '\^C|notification message|not permitted'
	expect_death 'ddb.service SIGKILL'
	at a systemctl kill -s KILL ddb
	wait_for unit_has a ddb NRestarts 1
	for end in crash halt; do
		wait_for serves
		box $end a
		box boot a
	done
	wait_for serves
	ddb_at a get notes 1
}

@test "service: a canary and a trigger that start before the cluster exists wait for it" {
	expect_death 'ddb-(canary|trigger@notes).service exit 2' # there is no cluster
	expect_death 'ddb-trigger@notes.service exit 1'          # there is no stream
	at a sh -ec 'mkdir -p /etc/ddb/trigger; echo "ARGS=notes -- true" >/etc/ddb/trigger/notes'
	run -1 at a systemctl start ddb-canary ddb-trigger@notes
	unit_has a ddb-canary SubState ^auto-restart
	at a ddb init --service --addr 10.77.0.1 --zone a
	ddb_at a create notes --key id
	ddb_at a tail notes --enable --once
	wait_for unit_has a ddb-trigger@notes ActiveState ^active
	unit_has a ddb-canary ActiveState ^active
	run -0 at a journalctl -u ddb
	refute_output --partial 'archive.sock: cannot connect'
}

@test "service: a trigger goes on from the checkpoint of root's trial" {
	at a systemctl start ddb
	ddb_at a create notes --key id
	ddb_at a tail notes --enable --once
	at a sh -ec 'mkdir -p /etc/ddb/trigger; echo "ARGS=notes -- true" >/etc/ddb/trigger/notes; install -d -o ddb -g ddb /var/lib/ddb-trigger'
	ddb_at a trigger notes --once --checkpoint /var/lib/ddb-trigger/notes -- true
	at a systemctl start ddb-trigger@notes
}

@test "service: up and down name it, and it takes over from a supervisor of root or of ddb" {
	run -0 ddb_at a init --addr 10.77.0.1 --zone a
	assert_output --partial '`systemctl enable --now ddb` takes this home over'
	at a systemctl enable --now ddb
	wait_for unit_has a ddb StatusText ^serving
	run -6 ddb_at a up -d
	assert_output --partial 'ddb.service runs it'
	run -0 ddb_at a down
	assert_output --partial '`systemctl start ddb` starts it'
	wait_for unit_has a ddb ActiveState ^inactive
	at a runuser -u ddb -- ddb up -d --home /var/lib/ddb
	at a systemctl start ddb
	unit_has a ddb MainPID "^$(at a cat /var/lib/ddb/ddb.pid)$"
}

@test "service: a wrong setting fails it at once, and stays in its status" {
	expect_death 'ddb.service exit 2'
	at a runuser -u ddb -- sh -c 'echo "memory = much" >/var/lib/ddb/settings'
	run -1 at a systemctl start ddb
	unit_has a ddb ActiveState ^failed
	unit_has a ddb StatusText much
}

@test "service: it waits for a key, for the address of a setting and for a disk, however late they come" {
	expect_death 'ddb(-canary)?.service exit 4' # until the key and the address are there
	expect_death 'node-a exit 9'                # until its disk is mounted
	at a ip address add 10.77.0.99/32 dev eth0
	at a ddb init --service --addr 10.77.0.1 --zone a --listen 10.77.0.99:8000 --encryption-key /etc/ddb/host.key
	ddb_at a create notes --key id
	at a systemctl stop ddb
	at a sh -ec 'mv /etc/ddb /etc/away; cd /var/lib/ddb/node-a; mkdir /srv/disk; mv store /srv/disk; ln -s /mnt/store store'
	box crash a
	box boot a
	wait_for unit_has a ddb StatusText /etc/ddb/host.key
	wait_for unit_has a ddb NRestarts '^[6-9]|..'
	at a mv /etc/away /etc/ddb
	wait_for unit_has a ddb StatusText '^waiting for the address 10.77.0.99.* setting listen'
	run -1 at a systemctl start ddb
	at a ip address add 10.77.0.99/32 dev eth0
	wait_for unit_has a ddb StatusText '^starting: waiting for .*node-a'
	at a mount --bind /srv/disk /mnt
	wait_for ddb_at a put notes '{"id":"1"}'
	wait_for unit_has a ddb-canary ActiveState ^active
}

@test "service: it serves without the archive's mount, names the agent meanwhile, and follows a new address" {
	expect_death 'ddb(-canary)?.service exit 4' # until the cluster has the new address
	at a ddb init --service --addr 10.77.0.1 --zone a
	at a install -d -o ddb /srv/disk
	at a mount --bind /srv/disk /mnt
	at a install -d -o ddb /mnt/backups
	ddb_at a config set archive dir:/mnt/backups/ddb
	box halt a
	box boot a --no-address
	at a ip address add 10.77.0.9/24 dev eth0
	wait_for unit_has a ddb StatusText 'stop the service, and run `ddb address'
	at a systemctl stop ddb
	run -0 ddb_at a address 10.77.0.9
	assert_line '`systemctl start ddb` starts this host.'
	at a systemctl start ddb
	wait_for unit_has a ddb StatusText '^serving .*; restarting archive;'
	at a mount --bind /srv/disk /mnt
	wait_for unit_has a ddb StatusText '^serving [^;]*; version'
}

@test "service: it makes no cluster beneath a mount that has failed" {
	at a sh -ec 'echo "/srv/disk /var/lib/ddb ext4 nofail" >/etc/fstab; systemctl daemon-reload'
	run -1 at a systemctl start ddb
	assert_no_output at a ls /var/lib/ddb
}

@test "sandbox: a key command, a trigger, an archive on another mount, and a deployment work in it" {
	at a sh -ec 'mount -t tmpfs disk /mnt; install -d -o ddb /home/keys; runuser -u ddb ddb encrypt new-key /home/keys/host'
	ddb_at a up -d --encryption-key-command 'python3 -c "print(open(\"/home/keys/host\").read(), end=\"\")"'
	at a systemctl start ddb
	ddb_at a config set archive dir:/mnt/archive
	ddb_at a create notes --key id
	ddb_at a call UpdateTable '{"TableName":"notes","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"NEW_IMAGE"}}'
	at a sh -ec 'mkdir -p /etc/ddb/trigger; echo "ARGS=notes -- dd of=/tmp/event" >/etc/ddb/trigger/notes; systemctl start ddb-trigger@notes'
	ddb_at a put notes '{"id":"1"}'
	wait_for at a grep INSERT /tmp/event
	ddb_at a backup notes
	assert [ -n "$(at a find /mnt/archive -type f)" ]

	pid=$(unit_property a ddb MainPID)
	"$DDB_ROOT/t/boxes/packages" --next "$BOXES/shared/next"
	at a sh -ec 'dpkg -i /shared/next/*.deb'
	unit_has a ddb NeedDaemonReload no
	run -0 at a sh -c 'ddb deploy --watch 0 --home /var/lib/ddb /usr/lib/ddb/9.*'
	assert_output --partial 'the next start of ddb.service will not run the programs just deployed'
	at a update-alternatives --auto ddb
	run -0 ddb_at a deploy --watch 0
	refute_output --partial 'the next start'
	wait_for unit_has a ddb StatusText '^serving .*version 9\.'
	unit_has a ddb MainPID "^$pid$"
	run -0 at a journalctl -u 'ddb*'
	refute_output --regexp 'notification message|not permitted'
}

@test "sandbox: the other units get a host key that is a credential of the service" {
	at a ddb encrypt new-key /etc/host.key
	drop_in ddb.service <<-'END'
		[Service]
		LoadCredential=host.key:/etc/host.key
		ExecStart=
		ExecStart=/usr/bin/ddb up --encryption-key %d/host.key
	END
	at a systemctl start ddb
	ddb_at a tables
	at a systemctl start ddb-canary ddb-archive-verify
}

@test "upgrade: the units run the programs of the last release, with the drop-ins that it had" {
	need_release 72cd8ac3
	cp -r "$OLD" "$BOXES/shared/old"
	chmod -R a+rX "$BOXES/shared/old"
	at a sh -ec 'ln -sfn /shared/old /etc/alternatives/ddb; install -d -o ddb /home/ddb; echo DDB_HOME=/home/ddb >/etc/ddb.env'
	for unit in ddb ddb-scrub; do
		printf '[Service]\nEnvironmentFile=/etc/ddb.env\n' | drop_in $unit.service
	done
	at a systemctl enable --now ddb
	at a runuser -u ddb -- ddb create notes --key id --home /home/ddb
	at a systemctl start ddb-scrub
	at a test -d /home/ddb/scrub
	at a update-alternatives --auto ddb
	at a ddb deploy --watch 0 --home /home/ddb
	wait_for unit_has a ddb StatusText ^serving
	at a systemctl restart ddb
	at a ddb put notes '{"id":"1"}' --home /home/ddb
}

@test "--service: it refuses what cannot become a service, and leaves no host" {
	local init=(ddb init --service --addr 10.77.0.1 --zone a)
	refuses() { # TEXT COMMAND...
		run -2 at a "${@:2}"
		assert_output --partial -- "$1"
	}
	refuses '--foreground' "${init[@]}" --foreground
	refuses 'never stored' "${init[@]}" --any-key
	refuses 'leave out --home' "${init[@]}" --home /srv
	refuses 'as root' runuser -u ddb -- "${init[@]}"
	refuses 'needs systemd' unshare -m sh -c "mount -t tmpfs run /run; ${init[*]}"
	refuses 'home' "${init[@]}" --encryption-key /var/lib/ddb/key
	at a chown daemon /var/lib/ddb
	refuses 'chown -R ddb:' "${init[@]}"
	at a userdel ddb
	refuses 'useradd' "${init[@]}"
	at a sh -c 'rm /usr/lib/systemd/system/ddb.service; systemctl daemon-reload'
	refuses "needs ddb's units" "${init[@]}"
	assert_no_output at a ls /var/lib/ddb
}

@test "--service: if it is forgotten, init and doctor say so, and the manual's commands move the host" {
	local init=(ddb init --addr 10.77.0.1 --zone a --encryption-key /etc/host.key --metrics-listen 0.0.0.0:9470)
	run -2 at a "${init[@]}"
	assert_output --regexp 'without --service .*no key file is created'
	at a ddb encrypt new-key /etc/host.key
	run -0 at a "${init[@]}"
	assert_line --regexp 'On each: .* --metrics-listen 0.0.0.0:9470$'
	at a ddb create notes --key id
	at a ddb put notes '{"id":"1"}'
	at a ddb doctor | grep -E '^fail +boot .*MOVING A HOST'
	at a sh -ec "$(page_examples ddb-service.7.md 'Moving a host into the service' | sed 's/^# //')"
	run -2 at a "${init[@]}" --service
	assert_output --partial '`chown ddb /etc/host.key`'
	at a chown ddb /etc/host.key
	at a "${init[@]}" --service
	ddb_at a get notes 1 --consistent
	at a ddb doctor | grep -E '^ok +boot'
}

@test "--service: it takes a new disk, stores its options, and can be repeated" {
	local init=(ddb init --service --addr 10.77.0.1 --zone a --port 8100 --scrub 3d --no-throttle --region eu-west-1)
	at a sh -ec 'mkdir -p /srv/disk/lost+found; chmod 700 /srv/disk/*; mount --bind /srv/disk /var/lib/ddb'
	run -0 --separate-stderr at a "${init[@]}" --encryption-key /etc/ddb/host.key
	assert_equal "${#lines[@]}" 1
	assert_regex "$stderr" 'ddb join TOKEN --service --zone'
	assert_equal "$(at a stat -c %U:%a /etc/ddb{,/host.key} | xargs)" 'root:755 ddb:600'
	assert_equal "$(search_with at a find /var/lib/ddb ! -user ddb)" /var/lib/ddb/lost+found
	wait_for unit_has a ddb StatusText '^serving http://localhost:8100'
	assert_equal "$(ddb_at a config get scrub) $(ddb_at a config get no-throttle)" '3d on'
	at a systemctl start ddb-archive-{verify,drill}

	pid=$(unit_property a ddb MainPID)
	run -0 --separate-stderr at a "${init[@]}" --encryption-key /etc/ddb/host.key
	assert_output ''
	run -2 at a ddb init --service --addr 10.77.0.1 --zone b
	run -6 at a "${init[@]}" --encryption-key-command 'cat /etc/ddb/host.key'
	run -2 at a "${init[@]}" --encryption-key /etc/ddb/other.key
	refute at a test -e /etc/ddb/other.key
	unit_has a ddb MainPID "^$pid$"
}
