# policies.jq: a table from the lines that `t/bench/instructions --policies` keeps (jq -rs).
# With `--arg show verdicts` it prints the targets and their verdicts instead.

def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def row: "| " + join(" | ") + " |";
def thousands: . / 100 | round / 10 | tostring;
def ratio: . * 1000 | round / 1000 | tostring;

. as $lines
| def router($caller): $lines | map(select(.kind == $caller) | .by.router) | median;
  # The other daemons do the same for every caller, and their counts vary more.
  ($lines | map(select(.kind == "root") | .by | del(.router) | add) | median) as $others
| [(["20 statements", "policy", "root", "root", $most],
    ["20 statements, one with LeadingKeys", "condition", "root", "root", $most],
    ["20 statements, among 10,000 users and keys", "policy and keys", "20 statements", "policy", 1.01]) as [$title, $caller, $name, $base, $wanted]
	| {$title, $name, $wanted, router: router($caller), in_router: (router($caller) / router($base)),
	   in_all: ((router($caller) + $others) / (router($base) + $others))}]
| if $ARGS.named.show == "verdicts" then
	.[] | "\(.title): \(.in_all | ratio) times the instructions of \(.name), wanted <= \(.wanted) \(if .in_all <= .wanted then "PASS" else "FAIL" end)"
  else
	"## Instructions per get, by caller", "",
	"The router checks the caller's access policy for each request. Compared with the root key, a policy of 20 statements changed the instructions of a get by a factor of \(.[0].in_all | ratio).", "",
	"The figures are thousands of instructions in user mode, which callgrind counted for version \($version). The work of an idle cluster is subtracted.",
	"Each figure is the median of \($how) connection(s). The daemons other than the router need \($others | thousands) thousand instructions per get.", "",
	(["Caller", "Router", "Compared with", "Ratio in the router", "Ratio in all daemons"] | row), "|---|--:|---|--:|--:|",
	(["root", (router("root") | thousands), "", "", ""] | row),
	(.[] | [.title, (.router | thousands), .name, (.in_router, .in_all | ratio)] | row),
	"", "The statements name resources of the form `arn:aws:dynamodb:*:*:table/NAME`.",
	"A matching statement costs more if it has `*` for the region only, a variable, or a wildcard inside a name."
  end
