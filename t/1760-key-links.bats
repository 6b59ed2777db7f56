#!/usr/bin/env bats
# Key files behind links that a secret manager turns: secrets -> versions/N.
load bash/helpers
load bash/kubelet

setup() {
	temp_dir
	cd "$TEMP" || return
	export DDB_HOME=$TEMP/home
	mkdir -p versions/1
	ln -s versions/1 secrets
	ddb encrypt new-key secrets/host.key
	credentials_of FIRST >secrets/root
	chmod 400 secrets/*
}

# Makes version 2, runs the command in it, turns the link, and deletes version 1.
turn() { # COMMAND...
	cp -a versions/1 versions/2
	(cd versions/2 && "$@")
	ln -s versions/2 next
	mv -T next secrets
	rm -rf versions/1
}

new_keys() {
	ddb encrypt new-key host.key
	credentials_of SECOND | install -m 440 /dev/stdin root
}

@test "the host key and the root keys follow their link, also at the next start" {
	mkdir gone
	(cd gone && ddb up -d --port 0 --replicas 1 --encryption-key ../secrets/host.key --credentials ./../secrets/root 3>&-)
	rmdir gone
	turn new_keys
	wait_for ddb tables
	run -0 ddb key list
	assert_output --partial SECOND
	ddb encrypt rotate
	ddb down
	ddb up -d --port 0 3>&-
	ddb tables
}

@test "new-key and drop-key change the file behind the link, and new-key does not replace a lost one" {
	ln -s secrets/host.key key
	cluster_start --replicas 1 --encryption-key key
	old=$(sed -n 's/^key //p' home/encryption)
	mv secrets/host.key away
	run -2 ddb encrypt new-key versions/1/host.key
	assert_output --partial 'restore the file from your copy'
	mv away secrets/host.key
	ddb encrypt new-key key
	ddb encrypt rotate
	ddb encrypt drop-key "$old" --yes
	assert [ -L key ]
	assert_equal "$(wc -l <versions/1/host.key)" 1
}

@test "--credentials makes no loop of links, and none to a descriptor" {
	ddb up -d --port 0 --replicas 1 --credentials /dev/stdin <secrets/root 3>&-
	ddb down
	ln -s home/credentials alias
	ddb up -d --port 0 --credentials alias 3>&-
	assert_equal "$(readlink home/credentials)" "$(pwd -P)/versions/1/root"
	ddb tables
}
