# scale.bash: what t/bench/cores and t/bench/hosts share.
# shellcheck shell=bash

# Microseconds of CPU of all threads of a process.  /proc/PID/stat counts in steps of 10 ms, too coarse for an idle one.
cpu_us() { # PID
	cat "/proc/$1"/task/*/schedstat | awk '{ ns += $1 } END { printf "%.0f\n", ns / 1000 }'
}

# "INSTANCE SUM" for each process, of the samples of the metrics on standard input that match.
by_instance() { # REGEXP
	awk -v re="$1" '$1 ~ re { split($1, q, "\""); sum[q[2]] += $2 } END { for (i in sum) printf "%s %.0f\n", i, sum[i] }' | sort -V
}
