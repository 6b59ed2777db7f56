# against.jq: what `t/bench/run --against` prints, from its files PART.jsonl (jq -nr -L t/bench).
include "figures";

def wanted: 0.97;

# {what, version, round, per_s} for each rate of each part.  The version of this tree is null.
def all_rates: [to_entries[] | .key as $part | .value[] | select(.per_s or .ms) | (.system | split("@")) as [$system, $version]
	| {what: ([$part, $system, (.op | op_name), (.size | values | size_name), (select(.busy_loops > 0) | "busy")] | join(", ")),
	   $version, round, per_s: (.per_s // 1000 / .ms)}];

# The best version is chosen by its median.  The best of each round would count noise against this tree.
def compare($versions): where({version: null}) as $ours
	| ([$versions[] as $version | ratios($ours; where({$version}); .per_s)] | min_by(median)) as $ratios
	| [.[0].what, ((null, $versions[]) as $version | where({$version}) | map(.per_s) | median | count)]
	+ ($ratios | if . == [] then ["not measured", "", "-"] else
		[(median | fixed(3)), "\(min | short) to \(max | short)", if median >= wanted then "PASS" else "FAIL" end] end);

{} | parts
| "# This tree against other versions", "",
  "Requests per second, as medians over the rounds. A ratio is the median of those within each round, against the best other version.",
  (all_rates | in_order(.version) as $versions
	| table(["", "this tree", $versions[], "ratio", "over the rounds", ">= \(wanted)"];
		in_order(.what)[] as $what | where({$what}) | compare($versions))),
  "", "## Errors", "", errors,
  "", "## Runs", runs
