# cost.jq: COST.md from the lines that t/bench/cost keeps (jq -rs), or with `--arg show verdicts` the targets and their verdicts.
# Ratios are of neighbours in one round, then the median over the rounds.

def median: sort | if length == 0 then null elif length % 2 == 1 then .[length / 2 | floor]
	else (.[length / 2 - 1] + .[length / 2]) / 2 end;
def fixed($n): if . == null then "-" else
	(. * pow(10; $n) | round / pow(10; $n) | tostring) as $s
	| if $n == 0 then $s
	  else ($s | split(".")) as $p | $p[0] + "." + (($p[1] // "") + "000")[0:$n] end end;
def row: "| " + join(" | ") + " |";
def kind_name: {"put": "plain put", "get": "strong get", "update-if": "conditional update", "transaction": "transaction of two puts",
	"index-put": "put with one global index", "stream-put": "put with a stream"}[.];

# Of a histogram, {le, n} cumulative and sorted: where share q of it ends, as between the ends of a bucket.
def quantile($q): . as $h | ($h | last | .n) as $n
	| if $n == null or $n == 0 then null else
	  ([range(0; $h | length) | select($h[.].n >= $q * $n)] | first) as $i
	  | (if $i == 0 then {le: 0, n: 0} else $h[$i - 1] end) as $a | $h[$i] as $b
	  | if $b.le == infinite then $a.le else
	    $a.le + ($b.le - $a.le) * ($q * $n - $a.n) / ([$b.n - $a.n, 1] | max) end end;
# What was added to the histograms of all instances.  Ends that one has left out hold what its next lower one holds.
def added: def at($le): (map(select(.le <= $le) | .n) | max) // 0;
	def parsed: map(.le |= if . == "+Inf" then infinite else tonumber end);
	(.before | parsed) as $before | (.after | parsed) as $after
	| ($after | map(.instance) | unique) as $who | ($after | map(.le) | unique)
	| map(. as $le | {le: $le, n: ([$who[] as $w | ($after | map(select(.instance == $w)) | at($le))
		- ($before | map(select(.instance == $w)) | at($le))] | add)});

. as $lines
| ($lines | map(select(.machine)) | .[0].machine) as $m
| ($lines | map(select(.lag) | .lag) | .[0]) as $lag
| ($lines | map(select(.readers) | .readers)) as $readers
| ([$readers[] | select(.n > 0) | . as $x | .put.p99_us / ($readers[] | select(.n == 0 and .round == $x.round) | .put.p99_us)]) as $read
| ($lag | if . == null then null else added | quantile(0.99) | if . == null then null else . * 1000 end end) as $p99

| def cells($k): $lines | map(select(.kind == $k));
  def cpu: .server_cpu_us | add;
  def ratios($k): [cells($k)[] as $x | $lines[] | select(.kind == "put" and .round == $x.round)
	| ($x | cpu) / cpu];
  def rates: [cells("stream-put")[] as $x | $lines[] | select(.kind == "put" and .round == $x.round)
	| $x.throughput / .throughput];
  def spread: if length == 0 then "-" else "\(min | fixed(2)) to \(max | fixed(2))" end;
  def ratio($what; $relation; $wanted; $values): {$what, $relation, $wanted, value: ($values | median), spread: ($values | spread)};
  def comparisons:
	ratio("CPU time of a conditional update / plain put"; "<="; 1.3; ratios("update-if")),
	ratio("CPU time of a put with one global index / plain put"; "<="; 2.5; ratios("index-put")),
	ratio("rate of puts with a stream / without"; ">="; 0.8; rates),
	ratio("p99 of puts with ten readers of their stream / without"; "<="; 1.2; $read);
  def result: if .value == null then "not measured" else .value | fixed(3) end;

  def verdicts:
	"", "## Targets", "", (["", "wanted", "is", "over the rounds", ""] | row), "|---|---|---|---|---|",
	((comparisons, {what: "p99 of the lag of the index, ms", relation: "<=", wanted: 100, value: $p99, spread: "-"})
		| [.what, "\(.relation) \(.wanted)", result, .spread,
		   if .value == null then "-" elif (if .relation == ">=" then .value >= .wanted else .value <= .wanted end) then "PASS" else "FAIL" end]
		| row);

  def page:
	"# What each kind of request costs", "",
	"This page shows how much CPU time each kind of request needs, and what an index, a stream or an access policy adds. Use it to estimate the cores for your mix of requests.", "",
	"`make bench-cost` wrote this page on \($m.date) with version \($m.version). The machine had \($m.cores) cores (\($m.cpu)), \($m.memory / 1048576 | round) GB of memory, \($m.kernel) and \($m.fs).",
	([$m.busy, $lines[].busy_after // empty] | "Other work used \(map("\(.) %") | join(" and ")) of the cores before and after the run"
		+ if max > 10 then ", so **the machine was not quiet**." else "." end),
	"The cluster has three replicas. The load generator uses \($m.connections) connections, and runs on the same cores.",
	"The kinds of request take turns in \($m.rounds) rounds, and each measurement lasts \($m.seconds) s. The figures are medians over the rounds.",
	"p50 is the median latency, and p99 is the latency that 99 % of the requests stay below.",
	"", "## CPU time per request", "",
	"The CPU time is that of all processes of the cluster. It is counted until every acknowledged write has been applied, and has reached its indexes.",
	"When the cores are the limit, a request that needs twice the CPU time runs at about half the rate.", "",
	(["Request", "CPU time, µs", "By process, µs", "Requests per second", "p50 / p99, ms"] | row), "|---|--:|---|--:|--:|",
	(("put", "get", "transaction", "update-if", "index-put", "stream-put") as $k | cells($k) | select(length > 0)
		| . as $c
		| [($k | kind_name),
		   (map(cpu) | median | fixed(1)),
		   ($c[0].server_cpu_us | keys | map(. as $p | {p: $p, v: ($c | map(.server_cpu_us[$p]) | median)} | select(.v >= 0.05))
			| sort_by(-.v) | map("\(.p) \(.v | fixed(1))") | join(", ")),
		   (map(.throughput) | median | fixed(0)),
		   "\(map(.p50_us) | median / 1000 | fixed(2)) / \(map(.p99_us) | median / 1000 | fixed(2))"] | row),
	"", "## What conditions, indexes and streams add", "",
	"Each ratio compares two measurements of the same round. Multiply the figure for plain puts by it to plan for a table that uses the feature.", "",
	(["Comparison", "Median", "Range over the rounds"] | row), "|---|--:|--:|", (comparisons | [.what, result, .spread] | row),
	"", "## Lag of the index", "",
	(if $lag == null then "The lag was not measured." else ($lag | added) as $h
		| "A global index is updated after the write has been acknowledged, so a query of the index can miss the most recent writes.",
		  "The lag was \($h | quantile(0.5) | if . then . * 1000 else . end | fixed(1)) ms at p50 and \($p99 | fixed(1)) ms at p99.", "",
		  "The table received \($lag.put.rate) puts per second for \($lag.put.seconds | fixed(0)) s, and their p99 latency was \($lag.put.p99_us / 1000 | fixed(2)) ms. \($lag.put.overruns) puts could not be sent, and \($lag.put.errors_total) failed.",
		  "The lag is the age of the oldest row in each of the \($h | last | .n // 0) batches that the index received. It is interpolated in a histogram whose buckets are powers of two." end),
	(if $readers == [] then empty else
		"", "## Readers of a stream", "",
		"This measurement shows whether the consumers of a stream delay the writers of its table.",
		"The p99 latency of puts was \([$readers[] | select(.n == 0) | .put.p99_us] | median / 1000 | fixed(2)) ms without readers, and \([$readers[] | select(.n > 0) | .put.p99_us] | median / 1000 | fixed(2)) ms with ten readers.", "",
		"The table received \($readers[0].put.rate) puts per second for \($readers[0].put.seconds | fixed(0)) s, alternately without and with readers.",
		"Readers normally run on other machines, so here they ran in the cluster's session with the scheduling policy SCHED_IDLE, and used only CPU time that no other process wanted.",
		"Each reader had printed \([$readers[] | select(.n > 0) | .read / .n / .put.requests] | median * 100 | fixed(0)) % of the changes when it was stopped." end),
	"", "## Errors", "",
	([$lines[] | select(.kind and (.errors_total > 0 or .wrong > 0 or .missing > 0))
		| "- \(.kind), round \(.round): \(.errors | to_entries | map("\(.value) \(.key)") | join(", ")) \(if .missing > 0 then "\(.missing) missing" else "" end)"]
		| if length == 0 then "None." else .[] end);

  if $ARGS.named.show == "verdicts" then verdicts else page end
