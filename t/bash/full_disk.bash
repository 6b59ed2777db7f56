# full_disk.bash: for a test that has mounted a small disk of its own.

# keep_disk_full DIR: while DIR is there, a file in it takes all but 1 MB of its disk, whatever the nodes take or give back.
keep_disk_full() {
	local free size
	touch "$1/filler"
	while size=$(stat -c %s "$1/filler" 2>/dev/null) && free=$(stat -f -c '%a * %S' "$1" 2>/dev/null); do
		size=$((size + free - (1 << 20)))
		{ fallocate -l $size "$1/filler" && truncate -s $size "$1/filler"; } 2>/dev/null || :
		sleep 0.05
	done
}
