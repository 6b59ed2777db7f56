# targets.jq: the measurements that have a target (jq -L t/bench).  verdicts.jq judges them, and report.jq shows only their values.
# The input of each function is the lines of its part, and each result is {what, value, relation, wanted}.
include "figures";

def at_least($what; $wanted; $value): {$what, $value, relation: ">=", $wanted};
def at_most($what; $wanted; $value): {$what, $value, relation: "<=", $wanted};
def further: . + {further: true};

def lone_targets:
	(where({busy_loops: 0})
		| ((["get", 1.1], ["put", 1.2], ["put+index", 1.3], ["transaction", 1.6], ["create", 1.5]) as [$op, $wanted]
			| at_most("\($op | op_name), time of ddb-memory / dynoxide-memory"; $wanted; times("ddb-memory"; "dynoxide-memory"; $op))),
		  at_most("put, time of ddb-one / dynoxide-disk"; 1; times("ddb-one"; "dynoxide-disk"; "put")),
		  at_most("transaction of two, time of ddb-one / dynoxide-disk"; 1.6; times("ddb-one"; "dynoxide-disk"; "transaction")),
		  at_most("put, time of ddb / dynoxide-disk"; 1.4; times("ddb"; "dynoxide-disk"; "put"))),
	(where({busy_loops: 2}) | at_most("put with two busy loops, time of ddb / dynoxide-disk"; 2.5; times("ddb"; "dynoxide-disk"; "put")));

def start_targets:
	at_most("ddb-memory, time to the first put, ms"; 50; figure("ddb-memory"; "first put us"; 1000)),
	at_most("ddb-memory, memory of all processes when idle, MB"; 12; figure("ddb-memory"; "pss kb"; 1024)),
	at_most("ddb-memory, size of an empty home, MB"; 10; figure("ddb-memory"; "home kb"; 1024)),
	(at_most("ddb, memory of all processes when idle, MB"; 80; figure("ddb"; "pss kb"; 1024)),
	 at_most("`ddb get`, from fork to exit, ms"; 15; figure("ddb"; "ddb get us"; 1000)) | further);

def kinds_targets: at_least("transactions, rate of ddb / dynoxide-memory"; 3; rates("ddb"; "dynoxide-memory"; "transaction"));

def eventual_by_strong: ratio(of("ddb"; "eventual"); of("ddb"; "get"); .per_s);

def reads_targets: where({size: 1024})
	| at_least("strong gets of 1 KB, rate of ddb / model"; 0.55; rates("ddb"; "model"; "get")),
	  (at_least("strong gets of 1 KB, rate of ddb / dynalite-memory"; 1.8; rates("ddb"; "dynalite-memory"; "get")),
	   at_least("rate of eventual gets / strong gets"; 0.8; eventual_by_strong) | further);

def writes_targets:
	(where({size: 1024})
		| at_least("puts of 1 KB, rate of ddb / model"; 0.55; rates("ddb"; "model"; "put")),
		  (at_least("puts of 1 KB, rate of ddb / dynalite-memory"; 1.2; rates("ddb"; "dynalite-memory"; "put")),
		   at_most("p99 of puts at 70 % of their highest rate, ms"; 10; middle("ddb"; "put at 70 %"; .p99_us) | over(1000)) | further)),
	(where({size: 102400})
		| at_least("puts of 100 KB, rate of ddb / dynalite-memory"; 1.1; rates("ddb"; "dynalite-memory"; "put")),
		  at_least("puts of 100 KB, rate of ddb / model"; 0.45; rates("ddb"; "model"; "put")));

def million_gets: rates("ddb-million"; "ddb"; "get");
def million_gets_compacting: ratio(of("ddb-million"; "get beside compaction"); of("ddb"; "get"); .per_s);
def million_puts: middle("ddb"; "put"; .per_s) as $few | middle("ddb-million"; "put"; .per_s) | over($few);

# The target for the store is 1.6 times the 1,039 MB of rows, plus 256 MB.
def million_targets:
	at_least("rate of strong gets / rate on the small table"; 0.9; million_gets),
	at_least("rate of strong gets during compaction / rate on the small table"; 0.75; million_gets_compacting),
	(at_least("rate of overwrites / rate on the small table"; 0.75; million_puts),
	 at_most("bytes that a node writes to files per byte overwritten"; 7; figure("ddb-million"; "write amplification"; 1)),
	 at_most("largest store of a node during the overwrites, MB (a million rows take 1,039 MB)"; 1918; figure("ddb-million"; "store mb"; 1)),
	 at_most("p99 of puts at 70 % of their highest rate, ms"; 15; middle("ddb-million"; "put at 70 %"; .p99_us) | over(1000)),
	 at_most("slowest put at that rate, ms"; 1000; of("ddb-million"; "put at 70 %") | map(.max_us) | max | over(1000)),
	 at_most("time to load the table, s"; 110; figure("ddb-million"; "load s"; 1)),
	 at_most("anonymous memory of all processes after compaction, MB"; 300; figure("ddb-million"; "anonymous kb"; 1024)),
	 at_most("restart, from `ddb up` to the first strong get, s"; 1; figure("ddb-million"; "restart us"; 1e6)) | further);

def partitions_targets:
	at_most("CPU time of the three nodes together, % of one core"; 2; figure("ddb"; "idle cpu %"; 1)),
	at_most("open files per node"; 300; of("ddb"; "open files") | map(.value) | max) | further;

def failover_targets: at_most("longest time without a write, s"; 0.5; middle("ddb"; "failover"; .longest_ms) | over(1000));

# In the case "cpu" no quorum runs for 3 s.
def worst_fault(f): of("ddb"; "fault") | map(select(.case != "cpu") | f) | max | over(1000);

def faults_targets:
	at_most("longest interruption of requests for items on a healthy host, s"; 3; worst_fault(.items_ms)),
	at_most("longest interruption of table operations, s"; 10; worst_fault(.tables_ms)),
	at_most("largest lag of the archive, s"; 30; worst_fault(.lag_ms)) | further;

def large_targets: .[] | select(.relation);

def bucket_targets: .[] | select(.wanted) | at_most("\(.tables) tables, \(.what)"; .wanted; .value);

def backup_targets: printed_rows | select(.wanted) | .what = "\(.what | ltrimstr("  ")), \(.unit)";
