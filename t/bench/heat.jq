# heat.jq: the samples, the report and the chart of t/bench/heat.

def window: 10;      # seconds over which a figure is taken
def chart_window: 3;
def even: 1.3;       # the target for the busiest node over the mean

def total(f): reduce f as $x (0; . + $x);
def rounded($decimals): pow(10; $decimals) as $p | . * $p | round / $p;
def pad($width): tostring | (" " * ($width - length) // "") + .;

# --- samples ----------------------------------------------------------------------------------------------------------

# The inputs are lines of `ddb metrics`.
def sample($phase; $us):
	[inputs | capture("^(?<name>\\w+)\\{instance=\"(node-)?(?<of>[^\"]+)\"(?<labels>.*)\\} (?<n>.+)") | .n |= tonumber] as $all
	| def by_process($name): reduce ($all[] | select(.name == $name)) as $m ({}; .[$m.of] += $m.n);
	{
		phase: $phase,
		t: ($us / 1e6),
		answered: total($all[] | select(.name == "ddb_requests_total" and (.labels | test("Item\",status=\"2xx"))).n),
		served: by_process("ddb_node_requests_total"),
		elections: total(by_process("ddb_node_elections_total")[]),
		moves: total(by_process("ddb_autoadmin_moves_total")[]),
		splits: total(by_process("ddb_autoadmin_splits_total")[]),
		pressure: (by_process("ddb_node_pressure_ratio") | map_values(. * 100)),
		started: by_process("process_start_time_seconds")
	};

# The input has {pk, acknowledged} for the keys that were updated, and {pk, n} for the items.
def audit($loaded):
	group_by(.pk) as $keys
	| ($keys | map(add | (.n // 0) - (.acknowledged // 0))) as $differences
	| {
		acknowledged: (total(.[].acknowledged // 0) + $loaded),
		lost: (total($differences[] | select(. < 0) | -.) + $loaded - (map(select(.acknowledged | not)) | length)),
		surplus: total($differences[] | select(. > 0))
	};

# Samples, in one array for each phase.
def phases: . as $all | reduce .[].phase as $p ([]; if last == $p then . else . + [$p] end)
	| map(. as $p | $all | map(select(.phase == $p)));

# For each sample of a phase but the first: the rates of the $seconds before it, as far as they lie in the phase.
def rates($seconds): . as $all | [
	.[1:][] as $to
	| ([$all[] | select(.t <= $to.t - $seconds)] | last // $all[0]) as $from
	| ($to.t - $from.t) as $dt
	# A node that is new, or did not answer, counts from its first sample in the window.
	| def before($node): first($all[] | select(.t >= $from.t).served[$node] | values);
	($to.served | with_entries(.value = (.value - before(.key)) / $dt)) as $served
	| {
		t: $to.t,
		throughput: (($to.answered - $from.answered) / $dt),
		served: $served,
		busiest: ([$served[]] | if add > 0 then max / (add / length) else null end)
	}
];

# --- the report -------------------------------------------------------------------------------------------------------

# The second of the phase from which all its windows are even; null if the last one is not.
def even_from($begin): reduce .[] as $r (null; if $r.busiest and $r.busiest <= even then . // $r.t - $begin else null end);

# $next: the first sample of the next phase, so that no move falls between two phases.
def figures($client; $next):
	rates(window) as $rates | .[0] as $first | ($next // last) as $last
	| ($rates | last // error("phase \($first.phase) is too short to measure")) + {
		phase: $first.phase,
		nodes: ($rates | last.served | length),
		even_from: ($rates | even_from($first.t)),
		splits: ($last.splits - $first.splits),
		moves: ($last.moves - $first.moves),
		elections: ($last.elections - $first.elections),
		failed: $client.errors_total,
		requests: $client.requests
	};

def table: .[0].throughput as $off
	| ["PHASE", "NODES", "REQUESTS/S", "OVER OFF", "BUSIEST", "EVEN FROM", "SPLITS", "MOVES", "NEW LEADERS", "FAILED", "REQUESTS"] as $head
	| $head, (.[] | [.phase, .nodes, (.throughput | round), (.throughput / $off | rounded(2)), (.busiest // 0 | rounded(2)),
		(if .even_from then "\(.even_from | ceil) s" else "never" end), .splits, .moves, .elections, .failed, .requests])
	| [range(length) as $i | .[$i] | pad([($head[$i] | length), 6] | max)] | join("  ");

def target($what; $is; $relation; $wanted):
	($is != null and if $relation == "<=" then $is <= $wanted else $is >= $wanted end) as $met
	| "\($what + " " * (58 - ($what | length)))\(if $is then $is | rounded(2) else "never" end | pad(8))"
	+ "  \("\($relation) \($wanted)" | pad(7))  \(if $met then "ok" else "MISSED" end)";

def phase_targets: (map({(.phase): .}) | add) as $p
	| def of($phase; targets): if $p[$phase] then $p[$phase] | targets else "\($phase): not run" end;
	def follows:
		target("\(.phase): the busiest node over the mean"; .busiest; "<="; even),
		target("\(.phase): seconds until it stays so"; .even_from; "<="; 120),
		target("\(.phase): throughput over that with balancing off"; .throughput / $p.off.throughput; ">="; 2.5);
	of("on"; follows),
	of("grow"; target("grow: throughput over that of six nodes"; .throughput / $p.on.throughput; ">="; 1.1)),
	of("shift"; follows),
	of("steady"; target("steady: splits, moves and new leaders"; .splits + .moves + .elections; "<="; 0));

def restarts: [.[].started | to_entries[]] | unique | length - (map(.key) | unique | length);

def report($clients; $audit):
	phases as $phases
	| [range($phases | length) as $i | $phases[$i] | figures($clients[$i]; $phases[$i + 1][0])] as $figures
	| total($clients[].errors_total) as $failed
	| ($figures | table, "", phase_targets),
	target("failed requests in 10,000"; $failed * 1e4 / total($clients[].requests); "<="; 1),
	target("lost writes, of \($audit.acknowledged) that were acknowledged"; $audit.lost; "<="; 0),
	target("writes that were done but not acknowledged"; $audit.surplus; "<="; $failed),
	target("reads that found no item, or a wrong one"; total($clients[] | .missing + .wrong); "<="; 0),
	target("processes that were restarted"; restarts; "<="; 0),
	(reduce ($clients[].errors | to_entries[]) as $e ({}; .[$e.key] += $e.value) | to_entries[] | "\(.value) failed: \(.key)");

# --- the chart, as lines for t/bench/plot -----------------------------------------------------------------------------

def chart($delay):
	.[0].t as $begin
	| (last.served | keys) as $nodes
	| def points(f): .[] | "point \(.t - $begin) \(f // "nan")";
	def rates_of_all($seconds): phases | map(rates($seconds)) | add;
	{off: "balancing off", on: "balancing on", grow: "three more nodes", shift: "other keys are hot", steady: "steady"} as $names
	| "title Data follows the traffic",
	"subtitle Each node sleeps \($delay) for a request.  A tenth of the key space gets 90 % of the requests.",
	"x Seconds",
	(phases[][0] | "phase \(.t - $begin) \($names[.phase])"),
	"panel Requests per second", "series all nodes", (rates_of_all(chart_window) | points(.throughput)),
	"panel Pressure, %", ($nodes[] as $n | "series \($n)", points(.pressure[$n])),
	"panel The busiest node over the mean", "limit \(even) target, \(even)",
	"series by requests served in \(window) s", (rates_of_all(window) | points(.busiest));
