# witness.bash: for tests that watch what ddb encrypts and writes, with t/tools/preload/witness.c.

# From now on the programs of ddb record their encryptions.  KEYS names a key file with one key.
witness_begin() {
	temp_dir || return 1
	export KEYS=$TEMP/keys TEST_NONCES=$TEMP/nonces
	preload witness || return 1
	ddb encrypt new-key "$KEYS" >/dev/null
}

nonces_are_unique() { # LEAST-ENCRYPTIONS
	"$DDB_ROOT/t/tools/nonces" "$TEST_NONCES" "$1"
}

# Starts the stopped cluster of DDB_HOME at its port.
up_again() {
	ddb up -d --port "$DDB_PORT" >"$TEMP/up.log" 2>&1 3>&-
}
