# report.jq: RESULTS.md from the files PART.jsonl that t/bench/run keeps (jq -nr -L t/bench).
include "figures";

def target($what; $wanted; $is; $met): [$what, $wanted] + if $is == null then ["not measured", "-"] else
	[($is | short), if $met then "PASS" else "FAIL" end] end;
def at_least($what; $wanted; $is): target($what; ">= \($wanted)"; $is; $is >= $wanted);
def at_most($what; $wanted; $is): target($what; "<= \($wanted)"; $is; $is <= $wanted);

# --- targets; the input is an object with the lines of each part ---

def beside_compaction: ratio(of("ddb-million"; "get beside compaction"); of("ddb"; "get"); .per_s);

def main_targets:
	(.lone | where({busy_loops: 0})
		| (["get", 1.1], ["put", 1.2], ["put+index", 1.3], ["transaction", 1.6], ["create", 1.5]) as [$op, $wanted]
		| at_most("lone client, `--in-memory`: \($op | op_name), time / Dynoxide in memory"; $wanted;
			times("ddb-memory"; "dynoxide-memory"; $op))),
	(.lone | where({busy_loops: 0})
		| at_most("lone client, one replica: put, time / Dynoxide on a file"; 1; times("ddb-one"; "dynoxide-disk"; "put")),
		  at_most("the same: transaction of two"; 1.6; times("ddb-one"; "dynoxide-disk"; "transaction")),
		  at_most("lone client, three replicas: put, time / Dynoxide on a file"; 1.4; times("ddb"; "dynoxide-disk"; "put"))),
	(.lone | where({busy_loops: 2}) | at_most("the same beside two busy loops"; 2.5; times("ddb"; "dynoxide-disk"; "put"))),
	(.kinds | at_least("32 connections: transactions a second / Dynoxide in memory"; 3; rates("ddb"; "dynoxide-memory"; "transaction"))),
	(.writes | where({size: 1024}) | at_least("sustained puts of 1 KB / model"; 0.55; rates("ddb"; "model"; "put"))),
	(.reads | where({size: 1024}) | at_least("strong gets of 1 KB / model"; 0.55; rates("ddb"; "model"; "get"))),
	(.writes | where({size: 102400})
		| at_least("sustained puts of 100 KB / dynalite in memory"; 1.1; rates("ddb"; "dynalite-memory"; "put")),
		  at_least("the same / model"; 0.45; rates("ddb"; "model"; "put"))),
	(.million
		| at_least("strong gets, a million items / ten thousand"; 0.9; rates("ddb-million"; "ddb"; "get")),
		  at_least("the same beside compaction"; 0.75; beside_compaction)),
	(.failover | at_most("leader killed and started again: longest time without a write, s"; 0.5; middle("ddb"; "failover"; .longest_ms) | over(1000))),
	(.start
		| at_most("`ddb up --in-memory` to the first put, ms"; 50; figure("ddb-memory"; "first put us"; 1000)),
		  at_most("its memory when idle, all processes, MB"; 12; figure("ddb-memory"; "pss kb"; 1024)),
		  at_most("its empty home, MB"; 10; figure("ddb-memory"; "home kb"; 1024)));

def other_targets:
	(.writes | where({size: 1024})
		| at_least("sustained puts of 1 KB / dynalite in memory"; 1.2; rates("ddb"; "dynalite-memory"; "put")),
		  at_most("p99 of puts at 70 % of their rate, ms"; 10; middle("ddb"; "put at 70 %"; .p99_us) | over(1000))),
	(.reads | where({size: 1024})
		| at_least("strong gets of 1 KB / dynalite in memory"; 1.8; rates("ddb"; "dynalite-memory"; "get")),
		  at_least("eventual / strong gets"; 0.8; ratio(of("ddb"; "eventual"); of("ddb"; "get"); .per_s))),
	(.start
		| at_most("three replicas: memory when idle, MB"; 80; figure("ddb"; "pss kb"; 1024)),
		  at_most("`ddb get`, fork to exit, ms"; 15; figure("ddb"; "ddb get us"; 1000))),
	(.million | middle("ddb"; "put"; .per_s) as $few
		| at_least("a million items: overwrites / puts with ten thousand"; 0.75; middle("ddb-million"; "put"; .per_s) | over($few)),
		  at_most("bytes that a node writes for a byte of these"; 7; figure("ddb-million"; "write amplification"; 1)),
		  at_most("largest store meanwhile, MB (1.6 times the 1,039 MB of rows, and 256 MB)"; 1918; figure("ddb-million"; "store mb"; 1)),
		  at_most("p99 of puts at 70 % of their rate, ms"; 15; middle("ddb-million"; "put at 70 %"; .p99_us) | over(1000)),
		  at_most("the longest of these, ms"; 1000; of("ddb-million"; "put at 70 %") | map(.max_us) | max | over(1000)),
		  at_most("loading the million, s"; 110; figure("ddb-million"; "load s"; 1)),
		  at_most("anonymous memory of all processes after compaction, MB"; 300; figure("ddb-million"; "anonymous kb"; 1024)),
		  at_most("`ddb up` to the first strong get, s"; 1; figure("ddb-million"; "restart us"; 1e6))),
	(.partitions
		| at_most("2,000 idle partitions: % of a core, three nodes"; 2; figure("ddb"; "idle cpu %"; 1)),
		  at_most("files that a node has open then"; 300; of("ddb"; "open files") | map(.value) | max)),
	(.faults | of("ddb"; "fault") | map(select(.case != "cpu"))  # in that case no quorum runs for 3 s
		| at_most("a hang or a broken link: items are not served on a sound host, s"; 3; map(.items_ms) | max | over(1000)),
		  at_most("the same: table operations, s"; 10; map(.tables_ms) | max | over(1000)),
		  at_most("the same: the archive's lag, s"; 30; map(.lag_ms) | max | over(1000)));

# --- sections; the input is the lines of a part ---

def lone_table($head): in_order(.system) as $systems | in_order(.op) as $ops
	| table([$head] + ($ops | map(op_name)); $systems[] as $s | [$s] + [$ops[] as $op | middle($s; $op; .ms) | short]);

def lone:
	"Milliseconds that Python's http.client waits for one request at a time (t/bench/lone). The disk synced a log in \(figure("disk"; "sync ms"; 1) | short) ms.",
	(where({busy_loops: 0}) | lone_table("quiet")), (where({busy_loops: 2}) | lone_table("beside two busy loops")),
	"", "Wake-ups are the voluntary context switches of all threads of the server, while one connection sends puts of 1 KB for a second.",
	(where({op: "wake-ups"}) | table(["", "wake-ups for a put"]; in_order(.system)[] as $s | [$s, (figure($s; "wake-ups"; 1) | short)]));

def start:
	"Each start has an empty home, and the time includes CreateTable. Memory is measured a second later; PSS counts shared pages once.",
	table(["", "to the first put, ms", "PSS, MB", "resident, MB", "home, MB"]; in_order(.system)[] as $s
		| [$s, (figure($s; "first put us"; 1000), figure($s; "pss kb", "rss kb", "home kb"; 1024) | short)]);

def cpu_by_process: map(.cpu_us | values) as $all | [$all | add // {} | keys[] as $name | {$name, us: ($all | map(.[$name] // 0) | median)}]
	| map(select(.us >= 0.5)) | sort_by(-.us) | map("\(.name) \(.us | short)") | join(", ");

# A row for each measurement of each system.
def rates_table: . as $lines | table(["", "system", "a second", "ddb / it", "p50 ms", "p99 ms", "CPU us", "of which", "client's CPU us"];
	in_order(select(.per_s) | {op, size})[] as $cell | $lines | where($cell) | $cell.op as $op | in_order(.system)[] as $s
	| ["\($op | op_name), \($cell.size | size_name)", $s, (middle($s; $op; .per_s) | count),
	   if $s == "ddb" or middle($s; $op; .rate) != null then "" else rates("ddb"; $s; $op) | short end,
	   (middle($s; $op; .p50_us), middle($s; $op; .p99_us) | ms), (middle($s; $op; .cpu_us // {} | add) | short),
	   if $s | startswith("ddb") then of($s; $op) | cpu_by_process else "" end, (middle($s; $op; .client_cpu_us) | short)]);

def turns($system): where({$system}) | map(.seconds | values) | max | fixed(0);

def kinds:
	"100,000 small items under 1,000 partition keys, 32 connections, turns of \(turns("ddb")) s (t/bench/kinds.c). Signatures are not checked.",
	"A transaction has a token, as SDKs send one. Dynoxide slows down as its tokens add up, so each round of transactions begins without any.",
	rates_table;

def reads:
	"Tables have 10,000 items, or 1,000 above 16 KB. Turns last \(turns("ddb")) s. ddb checks every signature.",
	rates_table;

def writes:
	"ddb takes puts for \(turns("ddb")) s in each round. It owes nothing at the start, and its time counts until it owes nothing again:",
	"`ddb_node_unapplied_entries`, `ddb_store_queued_bytes` and `ddb_store_merging` are 0 on all nodes, and still a second later.",
	"That took \([in_order(.size)[] as $size | where({$size}) | "\(middle("ddb"; "put"; .settle_s) | fixed(1)) s with items of \($size | size_name)"] | join(", and ")).",
	"All rounds use one store, so runs that are too few for a compaction are left to the next round.",
	"The others have turns of at most \(map(select(.system != "ddb").seconds | values) | max | fixed(0)) s, which flatters those that compact. At 70 %, requests are sent on a schedule, and latency counts from when they were due.",
	rates_table;

def million:
	"ddb-million has \(figure("ddb-million"; "items"; 1) | count) items, and ddb 10,000. The million are loaded once, and overwritten once for \(turns("ddb-million")) s without a pause.",
	"Gets beside compaction follow at once; a turn counts if a node compacts before and after it. Then compaction and the purge of obsolete rows end, and the two clusters take turns with gets.",
	"Both kinds of gets are compared with these turns of ddb.",
	"After the gets, \(figure("ddb-million"; "cached bytes"; 1048576) | count) MB of the anonymous memory are the nodes' caches, which `--memory` limits.",
	rates_table;

def failover: of("ddb"; "failover")
	| "t/bench/failover killed the leader \(length) times. The longest times without a write were \(map(.longest_ms | fixed(0)) | join(", ")) ms; \(map(.failed) | add) requests failed.";

def faults: of("ddb"; "fault")
	| "t/matrix/run causes each fault once, on three joined hosts in network namespaces; t/matrix/README describes it. A fault lasts 15 s, or until all its checks have passed.",
	  "Each router gets five kinds of request for each partition, and DescribeTable, each four times a second and without retries. Once a second a table is created, written and deleted through it.",
	  "The first two figures are the longest time between two successes of one such series on a sound host, from the fault's beginning until the cluster is healthy again. Without a fault they are 0.25 s and 1 s.",
	  "The lag is the greatest age of LatestRestorableDateTime; the archive is written every 10 s.",
	  table(["fault", "items, s", "table operations, s", "archive's lag, s", "requests for items that failed"];
		.[] | [.what, (.items_ms, .tables_ms, .lag_ms | over(1000) | fixed(1)), "\(.failed | count) of \(.requests | count)"]);

def large:
	"[LARGE.md](LARGE.md) describes the steps.",
	table(["", "wanted", "is", ""]; .[] | select(.relation)
		| if .relation == ">=" then at_least(.what; .wanted; .value) else at_most(.what; .wanted; .value) end),
	table(["step", "", "is"]; .[] | select(.step) | [.step, (.what | sub("^  "; "- ")), (.value | if . >= 1000 then count else short end)]);

def bucket:
	"[BUCKET.md](BUCKET.md) describes the steps.",
	table(["tables", "", "wanted", "is", ""]; .[] | select(.tables)
		| [.tables | tostring] + if .wanted then at_most(.what; .wanted; .value) else [.what, "", (.value | tostring), ""] end);

{lone: [], start: [], kinds: [], reads: [], writes: [], million: [], partitions: [], failover: [], faults: [], large: [], bucket: [], backup: [], load: []} | parts
| "# How fast ddb is, beside others", "",
  "Written by `make bench`, from the latest run of each part (see [Runs](#runs)). The load generator shares the cores with the servers.",
  "The systems take turns. A figure is the median over the rounds, and a ratio the median of the ratios within each round.",
  "Ratios hold from machine to machine better than figures do.", "",
  "- ddb has three replicas, ddb-one has one, and ddb-memory is `ddb up --in-memory`.",
  "- The model is the physical limit of three synced replicas (t/bench/model.c).",
  "- Dynoxide is one process around SQLite. On a file (dynoxide-disk) it calls fsync on SQLite's WAL before it answers a write, as strace shows of version 1.2.1.",
  "- dynalite is one process of Node.js. etcd is three nodes behind their JSON gateway, asked at the leader.",
  (select(any(.[][]; .system == "mongodb"))
	| "- mongodb is a replica set of three, asked at the primary in its own protocol, without authentication or sessions (t/bench/mongoload.c).",
	  "  A put replaces a document by its `_id`, with `w: majority` and `j: true`. A strong get is `linearizable`, which asks a quorum.",
	  "  An eventual get is `majority`, which is stale only around a failover. The benchmark refuses a debug build, and one without tcmalloc."),
  ([.[][] | select(.peer) | "\(.peer | split("-")[0]) \(.version)"] | unique | select(. != []) | "- The peers' versions are \(join(", "))."),
  "", "## Targets", table(["", "wanted", "is", ""]; main_targets),
  "", "## Further targets", table(["", "wanted", "is", ""]; other_targets),
  (.lone | section("One client"; lone)),
  (.start | section("Start, and an idle server"; start)),
  (.kinds | section("Kinds of request"; kinds)),
  (.reads | section("Reads, \(.[0].machine.connections) connections"; reads)),
  (.writes | section("Sustained writes, \(.[0].machine.connections) connections"; writes)),
  (.million | section("A million items, \(.[0].machine.connections) connections"; million)),
  (.large | section("More data than memory"; large)),
  (.load | section("A load and its restore"; "`t/bench/load --help` has the method.", "", "```", (.[].line | values), "```")),
  (.backup | section("A backup"; "`t/bench/backup --help` has the method.",
	"A p99 that is high without the backup hides what the backup adds, and the last verdict then means nothing; use `--items 1000000`.",
	"", "```", (.[].line | values), "```")),
  (.bucket | section("The archive in a distant bucket"; bucket)),
  (.failover | section("Failover"; failover)),
  (.faults | section("Hangs and broken links"; faults)),
  "", "## Errors", "", errors,
  "", "## Runs", runs
