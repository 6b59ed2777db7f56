#!/usr/bin/env bats
# The harness t/boxes itself.
# bats file_tags=long
load bash/helpers
load bash/boxes

@test "boxes: hosts reach each other, and keep their disks through a crash and a shutdown" {
	boxes_start a b
	at a sh -c 'echo kept >/srv/file'
	box crash a
	run -1 at a true
	assert_output 'box: a is not running'
	box boot a
	box halt a
	box boot a
	at a systemd-run python3 -m http.server --directory /srv 80
	wait_for at b curl -fsS http://a/file
	assert_equal "$(box switch curl -fsS --noproxy '*' http://10.77.0.1/file)" kept
	box wipe a
	box boot a
	refute at a test -e /srv/file
}

@test "boxes: apt installs the packages, and those of the next version beside them" {
	boxes_start a
	boxes_install
	at a sh -c 'apt-get install -y /shared/deb/*.deb'
	assert_equal "$(at a stat -c %U /var/lib/ddb)" ddb
	"$DDB_ROOT/t/boxes/packages" --next "$BOXES/shared/next"
	at a sh -c 'apt-get install -y /shared/next/*.deb'
	assert_equal "$(at a ddb --version)" "$(ddb --version)"
	assert_regex "$(at a sh -c '/usr/lib/ddb/9.*/ddb --version')" ' 9\.'
}

@test "boxes: a second set runs beside the first, and leaves nothing when its owner is killed" {
	local owner cgroup init
	boxes_start a
	tail -f --pid $$ /dev/null 3>&- &
	owner=$!
	BOXES=$TEMP/second box begin $owner
	BOXES=$TEMP/second box boot a
	cgroup=$(<"$TEMP/second/cgroup") init=$(<"$TEMP/second/a.pid")
	kill -9 $owner
	wait_for test ! -e "$TEMP/second/cgroup"
	assert [ ! -e "$cgroup" ]
	is_dead "$init"
	at a true
}
