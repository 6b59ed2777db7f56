# figures.jq: what report.jq, verdicts.jq, chart.jq and against.jq share (jq -L t/bench).
# Ratios are of neighbours in one round, then the median over the rounds.  What was not measured is null, and prints as "-".

# --- figures; the input is a list of lines ---

def median: map(values) | sort | if length == 0 then null else (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2 end;
def where($wanted): map(select(. as $line | all($wanted | to_entries[]; $line[.key] == .value)));
def of($system; $op): where({$system, $op});
def middle($system; $op; f): of($system; $op) | map(f) | median;
def over($n): if . == null or $n == null then null else . / $n end;
def figure($system; $op; $unit): middle($system; $op; .value) | over($unit);
def ratios(above; below; f): [above[] as $a | below[] | select(.round == $a.round and f > 0) | f as $b | $a | f | over($b) | values];
def ratio(above; below; f): ratios(above; below; f) | median;
def rates($a; $b; $op): ratio(of($a; $op); of($b; $op); .per_s);
def times($a; $b; $op): ratio(of($a; $op); of($b; $op); .ms);
def in_order(f): reduce (.[] | f | values) as $x ([]; if index([$x]) then . else . + [$x] end);

# --- text ---

def fixed($n): if . == null then "-" else
	(. * pow(10; $n) | round / pow(10; $n) | tostring | split(".")) as [$whole, $rest]
	| if $n == 0 then $whole else "\($whole).\("\($rest // "")000"[0:$n])" end end;
def short: fixed(if . < 10 then 2 elif . < 100 then 1 else 0 end);
def count: fixed(0) | until(test("[0-9]{4}") | not; sub("(?<head>[0-9])(?<group>[0-9]{3})(?<tail>,|$)"; "\(.head),\(.group)\(.tail)"));
def ms: over(1000) | short;
def size_name: if . >= 1024 then "\(. / 1024 | round) KB" else "\(.) B" end;
def op_name: {put: "put", get: "strong get", eventual: "eventual get", "put+index": "put with an index", transaction: "transaction of two",
	create: "CreateTable", "create+wait": "CreateTable until ACTIVE", delete: "DeleteTable", update: "conditional update",
	query: "Query of 100 items", scan: "Scan of 2,000 items, filtered", "batch-get": "BatchGetItem of 100",
	"batch-write": "BatchWriteItem of 25", "get beside compaction": "strong get during compaction"}[.] // .;
def row: "| " + join(" | ") + " |";
def table($head; rows): "", ($head | row), "|---|" + ($head[1:] | map("--:|") | add), (rows | row);
def section($title; body): if length == 0 then empty else "", "## \($title)", "", body end;

# --- parts ---

# Reads the files PART.jsonl into an object with the lines of each part.
def parts: reduce inputs as $line (.; .[input_filename | sub(".*/"; "") | rtrimstr(".jsonl")] += [$line]);

# {what, value, unit} for each line that `row` of lib.bash has printed, with {relation, wanted} if the line has a target.
def printed_rows: .[].line | values
	| capture("^(?<what>.*?\\S) {2,}(?<value>[0-9.]+) (?<unit>\\S*) *(target: at (?<at>most|least) (?<wanted>[0-9.]+))?")
	| {what, unit, value: (.value | tonumber)}
	+ if .wanted then {relation: {most: "<=", least: ">="}[.at], wanted: (.wanted | tonumber)} else {} end;

def is_quiet: [.[0].machine.busy, .[-1].busy_after] | max <= 10;

def errors: [to_entries[] | .key as $part | .value[]
	| (select(.left_out) | "- \($part): \(.left_out) is left out: \(.why)"),
	  (select(.errors) | "- \($part), \(.system), \(.op | op_name), round \(.round): \(.errors | to_entries | map("\(.value) \(.key)") | join(", "))")]
	| if length == 0 then "None." else unique[] end;

def runs: table(["Part", "Start (UTC)", "Version", "Rounds", "Minutes", "Other load", "Steal time", "Machine"];
	to_entries[] | select(.value != []) | .value[0].machine as $m | .value[-1] as $last
	| [.key, "\($m.date) \($m.time)", $m.version, (if .key | IN("faults", "bucket", "load") then 1 else $m.rounds end | tostring), ($last.took_s / 60 | fixed(1)),
	   "\($m.busy) %, \($last.busy_after) %" + if .value | is_quiet then "" else ": **not quiet**" end,
	   (.value | map(.stolen) | median | if . then "\(.) %" else "" end),
	   "\($m.cores) cores (\($m.cpu)), \($m.memory / 1048576 | round) GB, \($m.kernel), \($m.fs)"]);
