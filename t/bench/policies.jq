# policies.jq: a table from the lines that `t/bench/instructions --policies` keeps (jq -rs).

def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def row: "| " + join(" | ") + " |";
def thousands: . / 100 | round / 10 | tostring;
def ratio: . * 1000 | round / 1000 | tostring;

. as $lines
| def router($caller): $lines | map(select(.kind == $caller) | .by.router) | median;
  # The other daemons do the same for every caller, and their counts vary more.
  ($lines | map(select(.kind == "root") | .by | del(.router) | add) | median) as $others
| "## Thousands of instructions a get, by caller", "",
  "Version \($version), counted by callgrind in user mode, less idle work: the median of \($how) connection(s).",
  "The other daemons take \($others | thousands) for a get.", "",
  (["caller", "router", "compared with", "ratio in the router", "ratio in all daemons", "wanted"] | row), "|---|--:|---|--:|--:|---|",
  (["root", (router("root") | thousands), "", "", "", ""] | row),
  ((["20 statements", "policy", "root", "root", $most],
    ["20 statements, one with LeadingKeys", "condition", "root", "root", $most],
    ["20 statements, among 10,000 users and keys", "policy and keys", "20 statements", "policy", 1.01]) as [$title, $caller, $name, $base, $wanted]
	| ((router($caller) + $others) / (router($base) + $others)) as $all
	| [$title, (router($caller) | thousands), $name, (router($caller) / router($base) | ratio), ($all | ratio),
	   "<= \($wanted) \(if $all <= $wanted then "PASS" else "FAIL" end)"] | row),
  "", "The statements name `arn:aws:dynamodb:*:*:table/NAME`.  One with `*` for only the region, or with a variable or an inner wildcard, costs more when it matches."
