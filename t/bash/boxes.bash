# boxes.bash: hosts with a real systemd for a test; see t/boxes/README.
#
#	load bash/helpers
#	load bash/boxes

# A box does not have the library of t/deaths, so its loader would warn of it.  Deaths are found in its journal, which can be read only
# while the host runs.
box() { # COMMAND...
	[[ ! $1 =~ ^(halt|crash|wipe)$ ]] || box_deaths "$2" || return 1
	env -u LD_PRELOAD "$DDB_ROOT/t/boxes/box" "$@" 3>&- 4>&-
}

# Runs a command there, as root.
at() { # HOST COMMAND...
	box run "$@"
}

# Gives t/deaths what the host has logged since the last call, if it is running.
box_deaths() { # HOST
	local log
	[ -s "$BOXES/$1.pid" ] && ! is_dead "$(<"$BOXES/$1.pid")" || return 0
	log=$(at "$1" sh -c 'journalctl --sync && journalctl -q -o cat --cursor-file=/var/log/deaths.cursor' </dev/null) || return 1
	deaths_in_log <<<"$log"
}

boxes_deaths() {
	local file status=0
	for file in "${BOXES:-}"/?.pid; do
		[ ! -f "$file" ] || box_deaths "$(basename "$file" .pid)" || status=1
	done
	return $status
}

# Boots empty hosts, or skips the test.  Sets and exports TEMP and BOXES.
boxes_start() { # HOST...
	local host why
	temp_dir
	export BOXES=$TEMP/boxes
	why=$(box probe 2>&1) || skip "a host with systemd ${why#box: }"
	box begin $$
	for host; do
		box boot "$host"
	done
}

# Puts the packages into /shared/deb, and installs them on these hosts, if any.
boxes_install() { # [HOST...]
	local host
	"$DDB_ROOT/contrib/install-deps" package
	[ -d "$BOXES/shared/deb" ] || "$DDB_ROOT/t/boxes/packages" "$BOXES/shared/deb"
	for host; do
		at "$host" dpkg --force-unsafe-io --install --recursive /shared/deb >/dev/null
	done
}

unit_property() { # HOST UNIT PROPERTY
	at "$1" systemctl show --value -p "$3" "$2"
}

unit_has() { # HOST UNIT PROPERTY REGEX
	local value
	value=$(unit_property "$1" "$2" "$3")
	echo "$2 on $1: $3=$value"
	[[ $value =~ $4 ]]
}

# A command of ddb for the installed home.
ddb_at() { # HOST ARGUMENT...
	at "$1" env DDB_HOME=/var/lib/ddb ddb "${@:2}"
}

boxes_logs() {
	local file
	for file in "${BOXES:-}"/?.pid; do
		[ ! -f "$file" ] || at "$(basename "$file" .pid)" journalctl -n 40 -u 'ddb*' || :
	done
}

boxes_stop() {
	local status=0
	boxes_deaths || status=1
	[ ! -d "${BOXES:-}" ] || box end
	temp_remove
	return $status
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || boxes_logs
	boxes_stop
}
