# full_disk.bash: for a test that has mounted a small disk of its own.

# keep_disk_full DIR: while DIR is there, files in it take all but 256 KB of its disk, also what the nodes give back.
keep_disk_full() {
	local free
	while free=$(stat -f -c '%a * %S' "$1" 2>/dev/null); do
		free=$((free - (256 << 10)))
		[ $free -le 0 ] || fallocate -l $free "$1/$EPOCHREALTIME" 2>/dev/null || :
		sleep 0.05
	done
}
