# report.jq: RESULTS.md from the files PART.jsonl that t/bench/run keeps (jq -nr -L t/bench).
# The page has no targets; verdicts.jq prints those.  A sentence either computes its figures or is true whatever they are.
include "figures";
include "targets";

# These yield nothing for a figure that was not measured, so a sentence that contains one is left out.
def number: values | short;
def whole: values | count;
def percent: values | "\(. * 100 | round) %";

def measurements(targets): table(["Measurement", "Result"]; targets | [.what, (.value | short)]);

# --- sections; the input is the lines of a part ---

def lone_table($head): in_order(.system) as $systems | in_order(.op) as $ops
	| table([$head] + ($ops | map(op_name)); $systems[] as $s | [$s] + [$ops[] as $op | middle($s; $op; .ms) | short]);

def lone:
	"A test suite or a script that sends one request at a time sees these latencies.",
	(where({busy_loops: 0})
		| "With three replicas, a put took \(middle("ddb"; "put"; .ms) | number) ms and a strong get took \(middle("ddb"; "get"; .ms) | number) ms."),
	"", "The client is Python's http.client (`t/bench/lone`), and its own time is included. All times are in milliseconds.",
	"The disk needed \(figure("disk"; "sync ms"; 1) | number) ms to sync a log. A disk that syncs more slowly adds its delay to every durable write.",
	"For the second table, two busy loops competed with the servers for the cores.",
	(where({busy_loops: 0}) | lone_table("Idle machine")), (where({busy_loops: 2}) | lone_table("With two busy loops")),
	"", "The next table compares these times. A ratio above 1 means that a client waits longer for ddb than for Dynoxide.",
	measurements(lone_targets),
	"", "Each time that a thread of the server has to be woken, a request may have to wait for a free core.",
	"The last table counts the voluntary context switches of all threads of the server, while one connection sends puts of 1 KB for a second.",
	(where({op: "wake-ups"}) | table(["System", "Wake-ups per put"]; in_order(.system)[] as $s | [$s, (figure($s; "wake-ups"; 1) | short)]));

def start:
	"These figures are the cost of starting a new server, for example for each run of a test suite.",
	"`ddb up --in-memory` served its first put after \(figure("ddb-memory"; "first put us"; 1000) | number) ms, and Dynoxide after \(figure("dynoxide-memory"; "first put us"; 1000) | number) ms.",
	"", "Each server starts with an empty data directory (ddb calls it the home), and the time includes a CreateTable request.",
	"The memory of all its processes is measured one second later. The proportional set size (PSS) counts shared pages only once.",
	table(["System", "Time to the first put, ms", "PSS, MB", "Resident memory, MB", "Disk space, MB"]; in_order(.system)[] as $s
		| [$s, (figure($s; "first put us"; 1000), figure($s; "pss kb", "rss kb", "home kb"; 1024) | short)]),
	"", "A shell script waits \(figure("ddb"; "ddb get us"; 1000) | number) ms for one `ddb get` command, from the start of the process to its exit.";

def cpu_by_process: map(.cpu_us | values) as $all | [$all | add // {} | keys[] as $name | {$name, us: ($all | map(.[$name] // 0) | median)}]
	| map(select(.us >= 0.5)) | sort_by(-.us) | map("\(.name) \(.us | short)") | join(", ");

# A row for each measurement of each system.
def rates_table: . as $lines
	| table(["Request", "System", "Per second", "ddb / system", "p50, ms", "p99, ms", "Server CPU, µs", "By process, µs", "Client CPU, µs"];
	in_order(select(.per_s) | {op, size})[] as $cell | $lines | where($cell) | $cell.op as $op | in_order(.system)[] as $s
	| ["\($op | op_name), \($cell.size | size_name)", $s, (middle($s; $op; .per_s) | count),
	   if $s == "ddb" or middle($s; $op; .rate) != null then "" else rates("ddb"; $s; $op) | short end,
	   (middle($s; $op; .p50_us), middle($s; $op; .p99_us) | ms), (middle($s; $op; .cpu_us // {} | add) | short),
	   if $s | startswith("ddb") then of($s; $op) | cpu_by_process else "" end, (middle($s; $op; .client_cpu_us) | short)]);

def turns($system): where({$system}) | map(.seconds | values) | max | fixed(0);

# One sentence for each size of item: ddb's rate, beside that of the fastest other database.
def beside_fastest($op): in_order(.size)[] as $size | where({$size, $op})
	| ([(in_order(.system) - ["ddb", "model"])[] as $s | {$s, rate: middle($s; $op; .per_s)}] | max_by(.rate) | .s | values) as $other
	| "With items of \($size | size_name), ddb served \(middle("ddb"; $op; .per_s) | whole) \($op | op_name)s per second, which is \(rates("ddb"; $other; $op) | number) times the rate of the fastest other database (\($other)).";

def kinds:
	"Use this table to estimate the throughput for your own mix of requests.",
	([in_order(.op)[] as $op | {$op, ratio: (rates("ddb"; "dynoxide-memory"; $op) | values)}] | sort_by(.ratio) | select(. != [])
		| "ddb's rate was between \(first.ratio | number) times (\(first.op | op_name)) and \(last.ratio | number) times (\(last.op | op_name)) that of Dynoxide in memory."),
	"", "The table has 100,000 small items under 1,000 partition keys. The load generator (`t/bench/kinds.c`) uses 32 connections, and each measurement lasts \(turns("ddb")) s.",
	"Signatures are not checked. Each transaction has an idempotency token, because the SDKs send one.",
	"Dynoxide slows down as it accumulates tokens, so each round of transactions starts with new servers.",
	rates_table;

def reads:
	"These are the highest read rates for a table that fits in memory.", beside_fastest("get"),
	(where({size: 1024}) | "Eventual gets of 1 KB ran at \(eventual_by_strong | number) times the rate of strong gets."),
	"", "The tables have 10,000 items, or 1,000 if the items are larger than 16 KB. Each measurement lasts \(turns("ddb")) s. ddb checks the signature of every request.",
	rates_table;

def writes:
	"These are the highest write rates for a small table. ddb's figures include the background work that the writes cause.", beside_fastest("put"),
	(where({size: 1024}) | of("ddb"; "put at 70 %")
		| "At 70 % of its highest rate for 1 KB, one put in a hundred took longer than \(map(.p99_us) | median | over(1000) | number) ms, so expect such delays on a server that is this busy."),
	"", "In each round, ddb receives puts for \(turns("ddb")) s. It has no background work pending at the start, and the clock runs until it has none again.",
	"That is the case when `ddb_node_unapplied_entries`, `ddb_store_queued_bytes` and `ddb_store_merging` are 0 on all nodes, and are still 0 a second later.",
	"Finishing this work took \([in_order(.size)[] as $size | where({$size}) | "\(middle("ddb"; "put"; .settle_s) | fixed(1)) s with items of \($size | size_name)"] | join(", and ")).",
	"All rounds use the same store, so data files that are too few to start a compaction are left to the next round.",
	"The other systems are measured for at most \(map(select(.system != "ddb").seconds | values) | max | whole) s at a time, which favours those that compact their files later.",
	"In the rows \"put at 70 %\", requests are sent on a fixed schedule, and latency is counted from the time at which a request was due.",
	rates_table;

def million:
	"This section shows how the rates change when a table grows but still fits in memory.",
	"Compared with a small table, strong gets ran at \(million_gets | percent) of the rate, and overwrites at \(million_puts | percent).",
	"While a node was compacting its files, gets ran at \(million_gets_compacting | percent), so plan with that figure for a table that is also written heavily.",
	"The processes used \(figure("ddb-million"; "anonymous kb"; 1024) | whole) MB of memory after the gets. The nodes' caches, which you can limit with `--memory`, took \(figure("ddb-million"; "cached bytes"; 1048576) | whole) MB of that.",
	measurements(million_targets),
	"", "The cluster ddb-million has \(figure("ddb-million"; "items"; 1) | count) items, and the cluster ddb has the small table of 10,000 items.",
	"The large table is loaded once, and is then overwritten for \(turns("ddb-million")) s without a pause.",
	"The gets during compaction follow immediately, and a measurement counts only if a node is compacting both before and after it.",
	"When compaction and the purge of obsolete rows have ended, the two clusters take turns to serve gets. Both kinds of get are compared with these turns of ddb.",
	rates_table;

def partitions:
	"This is the cost of keeping many tables that nobody uses. The cluster has three nodes and 2,000 partitions, and receives no requests.",
	measurements(partitions_targets);

def failover: of("ddb"; "failover")
	| "When the process of a partition's leader crashes, writes to that partition wait until it has a leader again. This pause typically lasted \(map(.longest_ms) | median | over(1000) | number) s.",
	  "", "`t/bench/failover` killed the node that led the most partitions \(length) times, and the supervisor restarted it each time.",
	  "The longest times without a successful write were \(map(.longest_ms | fixed(0)) | join(", ")) ms, and \(map(.failed) | add) requests failed.";

def faults:
	"A process that hangs or a link that breaks takes longer to detect than a crash. The table shows how long clients of the healthy hosts are affected.",
	"As long as a majority of the hosts kept running, requests for items were interrupted for at most \(worst_fault(.items_ms) | number) s, and table operations for at most \(worst_fault(.tables_ms) | number) s.",
	"During those faults the archive, which holds the data for point-in-time recovery, was at most \(worst_fault(.lag_ms) | number) s behind.",
	"A client needs retries to hide the failed requests in the last column.",
	"", "`t/matrix/run` causes each fault once, in a cluster of three hosts (a, b and c) in network namespaces; [t/matrix/README](../matrix/README) describes it.",
	"A fault lasts 15 s, or until all its checks have passed. A process that is \"stopped\" is suspended, and does not exit.",
	"Each router receives five kinds of request for each partition, and DescribeTable. Each of these series is sent four times per second, without retries.",
	"Once per second, a table is also created, written and deleted through each router.",
	"", "The first two figures are the longest time between two successful requests of one series on a healthy host, from the start of the fault until the cluster is healthy again.",
	"Without a fault they are 0.25 s and 1 s. The lag is the greatest age of LatestRestorableDateTime, with an archive that is written every 10 s.",
	table(["Fault", "Requests for items, s", "Table operations, s", "Lag of the archive, s", "Failed requests for items"];
		of("ddb"; "fault")[] | [.what, (.items_ms, .tables_ms, .lag_ms | over(1000) | fixed(1)), "\(.failed | count) of \(.requests | count)"]);

def values_of($pattern): map(select(.what // "" | test($pattern)).value | values);
def value_of($pattern): values_of($pattern) | first;

def large:
	"In this section, the table is much larger than the memory of a node, and has one replica unless a row says otherwise. [LARGE.md](LARGE.md) describes the steps and their terms.", "",
	"- Gets ran at \(value_of("^rate of gets from the page cache") | percent) of a small table's rate while the files were in the kernel's page cache.",
	"- When nearly every get had to read the disk, the rate was \(value_of("^gets not cached, per second") | whole) per second. Plan with this figure if your reads are spread evenly over a table that is much larger than the memory.",
	"- Sustained overwrites ran at \(value_of("^rate of sustained overwrites") | percent) of a small table's rate. The node wrote \(value_of("^bytes written to files per byte overwritten$") | number) bytes to its disk for each byte that the clients wrote.",
	"- All tables share the cores and the disk. While another table was read from disk, the p99 latency of a quiet table was up to \(values_of("p99 of quiet gets beside (a )?cold") | max | number) times what it was during a flood of cached reads.",
	"- With 4 times the items, a restart, a backup, a restore, a scrub and the replacement of a node took at most \(values_of(": time with") | max | number) times as long, and at most \(values_of(": peak memory with") | max | number) times the memory.",
	measurements(large_targets),
	"", "The next table has the figures behind these ratios. A row that begins with a dash belongs to the last row without one.",
	table(["Step", "Measurement", "Result"]; .[] | select(.step) | [.step, (.what | sub("^  "; "- ")), (.value | if . >= 1000 then count else short end)]);

def printed_table: table(["Measurement", "Result"]; printed_rows | [(.what | sub("^  "; "- ")), "\(.value) \(.unit | sub("^us$"; "µs"))" | rtrimstr(" ")]);

def load:
	"Use these figures to estimate how long it takes to import your data, and to get it back from a backup.",
	([printed_rows] | values_of("items per second") | "The load ran at \(.[0] | whole) items per second, and the restore at \(.[1] | whole)."),
	"", "`t/bench/load` fills a new cluster of three replicas with BatchWriteItem on 64 connections. The items have 1 KB, and compress to about half of that.",
	"The table is then backed up to a directory, deleted and restored. CPU time is counted until compaction has ended.",
	printed_table;

def backup:
	"A backup competes with clients for the cores.",
	([printed_rows] | "The p99 latency of the clients was \(value_of("^p99 latency") | number) ms without a backup and \(value_of("during the backup$") | number) ms during one, so schedule large backups for quiet hours if that difference matters to you."),
	"", "`t/bench/backup` makes the first backup of a table with three replicas into an empty directory. The items have 1 KB, and compress to about half of that.",
	"Half of the clients' requests are puts. The row with the busy loops shows what any job that uses all cores costs the clients on this machine.",
	"If the p99 latency is already high without a backup, it hides what the backup adds. In that case, measure again with `--items 1000000`.",
	printed_table;

# The target for a start with backups is itself a measurement: the slowest start without them.
def bucket:
	"This section shows what it costs to keep the archive, which holds the backups, in an S3 bucket at another site. [BUCKET.md](BUCKET.md) describes the steps.",
	"The archive was at most \(values_of("^largest lag") | max | number) s behind the tables, so the writes of about that period would be missing after the loss of the whole cluster.",
	"An idle cluster sent at most \(values_of("^three idle hosts") | max | number) requests per second, which matters if your provider charges for each request.",
	(map(select(.tables) | (select(.what | startswith("start of the cluster with ")) | {tables, what: "slowest start without backups, s", value: .wanted}), .)
		| in_order(.tables) as $sizes
		| table(["Measurement", "\($sizes[]) tables"];
			in_order(.what)[] as $what | [$what, ($sizes[] as $tables | where({$what, $tables})[0].value // "-" | tostring)]));

{lone: [], start: [], kinds: [], reads: [], writes: [], million: [], partitions: [], failover: [], faults: [], large: [], bucket: [], backup: [], load: []} | parts
| "# How fast ddb is, compared with other databases", "",
  "`make bench` writes this page from the latest run of each of its parts. [README.md](README.md) summarizes the results.", "",
  "## Method", "",
  "All servers and the load generator share one machine, which has \([.[][0].machine | values | "\(.cores) cores (\(.cpu)) and \(.memory / 1048576 | round) GB of memory"] | unique | join(", or ")).",
  "No request crosses a real network. [Runs](#runs) has the date, version and machine of each part.",
  "The systems take turns in several rounds. Each figure is the median over the rounds, and each ratio is the median of the ratios within a round.",
  "The ratios carry over to other machines better than the absolute figures do.", "",
  "A put is a PutItem request. A strong get is a strongly consistent GetItem request, and an eventual get is an eventually consistent one.",
  "p50 is the median latency, and p99 is the latency that 99 % of the requests stay below. CPU times are per request.",
  "The column \"ddb / system\" divides ddb's rate by the rate in that row, so a value above 1 means that ddb is faster.",
  "The [glossary](../../man/ddb-glossary.7.md) explains the names of ddb's processes. These systems are measured:", "",
  "- **ddb** has three replicas, **ddb-one** has one replica, and **ddb-memory** is `ddb up --in-memory`.",
  "- **model** is not a database. It only passes messages and syncs three logs (`t/bench/model.c`), and so shows the limit that this machine sets for three durable replicas.",
  "- **Dynoxide** implements DynamoDB's API in one process on top of SQLite. dynoxide-memory keeps its data in memory.",
  "  dynoxide-disk uses a file, and calls fsync on SQLite's write-ahead log before it responds to a write, as strace shows for version 1.2.1.",
  "- **dynalite** implements DynamoDB's API in one Node.js process. dynalite-memory keeps its data in memory.",
  "- **etcd** has three nodes. The requests go to the JSON gateway of the leader.",
  (select(any(.[][]; .system == "mongodb"))
	| "- **mongodb** is a replica set of three. The requests go to the primary in MongoDB's own protocol, without authentication or sessions (`t/bench/mongoload.c`).",
	  "  A put replaces a document by its `_id`, with `w: majority` and `j: true`. A strong get uses the read concern `linearizable`, which contacts a quorum.",
	  "  An eventual get uses `majority`, which returns stale data only around a failover. The benchmark rejects a debug build, and a build without tcmalloc."),
  ([.[][] | select(.peer) | "\(.peer | split("-")[0]) \(.version)"] | unique | select(. != []) | "", "The versions of the other systems are \(join(", "))."),
  (.lone | section("One client"; lone)),
  (.start | section("Start, and an idle server"; start)),
  (.kinds | section("Kinds of request"; kinds)),
  (.reads | section("Reads, \(.[0].machine.connections) connections"; reads)),
  (.writes | section("Sustained writes, \(.[0].machine.connections) connections"; writes)),
  (.million | section("A million items, \(.[0].machine.connections) connections"; million)),
  (.partitions | section("Idle partitions"; partitions)),
  (.large | section("More data than memory"; large)),
  (.load | section("A load and its restore"; load)),
  (.backup | section("A backup"; backup)),
  (.bucket | section("The archive in a distant bucket"; bucket)),
  (.failover | section("Failover"; failover)),
  (.faults | section("Hangs and broken links"; faults)),
  "", "## Errors", "", "This section lists unexpected errors during the measurements, and systems that had to be left out.", "", errors,
  "", "## Runs", "",
  "\"Other load\" is the share of the cores that was busy before and after a part. \"Steal time\" is the share that the host of the virtual machine kept for itself.",
  runs
