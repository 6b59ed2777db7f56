# Damage to files: flipped bits and bad sectors.

# worn_disks: the processes that the test starts from now on meet the sectors that bad_sector names.
worn_disks() {
	temp_dir && mkdir -p "$TEMP/sectors" || return 1
	export TEST_BAD_SECTORS=$TEMP/sectors
	preload bad_sector
}

# bad_sector FILE OFFSET [BYTES]: reads of the sector with that offset, or of BYTES from its start on, fail with EIO.
bad_sector() {
	ln -sfn "$(($2 / 4096 * 4096)) ${3:-4096}" "$TEST_BAD_SECTORS/$(stat -L -c %i "$1")" && chmod +t "$1"
}

# bad_call FILE CALL: open or fdatasync fails with EIO.
bad_call() {
	ln -sfn "$2" "$TEST_BAD_SECTORS/$(stat -L -c %i "$1")" && chmod +t "$1"
}

# flip_bit FILE OFFSET
flip_bit() {
	local byte
	byte=$(od -An -tu1 -j "$2" -N 1 "$1") || return 1
	printf '%b' "\\0$(printf %o $((byte ^ 1)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}
