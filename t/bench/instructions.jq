# instructions.jq: a table from the lines that t/bench/instructions keeps (jq -rs).

def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def row: "| " + join(" | ") + " |";
def thousands: . / 100 | round / 10 | tostring;
def totals: map(.by | add);

. as $lines
| def cells($kind; $build): $lines | map(select(.kind == $kind and .build == $build));
  "## Instructions per request", "",
  "Instruction counts depend less on the machine and its load than times do, so they are the better way to compare kinds of request or versions of ddb.", "",
  "The figures are thousands of instructions in user mode, which callgrind counted for version \($version). The work of an idle cluster is subtracted.",
  "Each figure is the median of \($how) connection(s). Items have 1 KB. A transaction has an idempotency token, and puts two items.", "",
  (["Request", "All processes", "Range over the rounds", "By process", (select($against != "") | "ratio, wanted <= \($most)")]
	| row, "|---|--:|" + "---|" * (length - 2)),
  (("put", "get", "transaction") as $kind | ("ours", "theirs") as $build | cells($kind; $build) | select(length > 0) | . as $cells
	| [$kind + if $build == "theirs" then ", \($against)" else "" end, (totals | median | thousands),
	   "\(totals | min | thousands) to \(totals | max | thousands)",
	   (.[0].by | keys | map(. as $name | {$name, n: ($cells | map(.by[$name]) | median)} | select(.n >= 500)) | sort_by(-.n)
		| map("\(.name) \(.n | thousands)") | join(", ")),
	   (if $against == "" then empty elif $build == "theirs" then "" else (totals | median) / (cells($kind; "theirs") | totals | median)
		| "\(. * 1000 | round / 1000) \(if . <= $most then "PASS" else "FAIL" end)" end)] | row)
