# large.jq: LARGE.md from the lines that t/bench/large.bash keeps (jq -rs).

def fixed($n): (. * pow(10; $n) | round / pow(10; $n) | tostring) as $s | ($s | split(".")) as $p
	| if $n == 0 then $s else $p[0] + "." + (($p[1] // "") + "000")[0:$n] end;
def row: "| " + join(" | ") + " |";

(map(select(.machine or .system | not) | to_entries[]) | group_by(.key) | map({ key: .[0].key, value: map(.value) }) | from_entries) as $all
| ($all | map_values(sort | .[length / 2 | floor])) as $v
| (map(select(.machine)) | .[0].machine) as $m
| def least($what; $wanted; $is): [$what, ">= \($wanted)"] + if $is == null then ["not measured", "-"] else
	[($is | fixed(2)), if $is >= $wanted then "PASS" else "FAIL" end] end | row;
  def most($what; $wanted; $is): [$what, "<= \($wanted)"] + if $is == null then ["not measured", "-"] else
	[($is | fixed(if $is < 10 then 1 else 0 end)), if $is <= $wanted then "PASS" else "FAIL" end] end | row;
  def seen($what; $is): [$what, "", (if $is == null then "not measured" else $is | fixed(if . < 1 then 2 elif . < 10 then 1 else 0 end) end), ""] | row;
  def ratio($a; $b): if $v[$a] and $v[$b] then $v[$a] / $v[$b] else null end;
  def in_turns($a; $b): if $all[$a] and $all[$b] then [$all[$a], $all[$b]] | transpose | map(.[0] / .[1]) | sort | .[length / 2 | floor] else null end;
  def of_model($a): in_turns($a; "\($a), model");
  def larger($size; $system): in_turns("puts of \($size), ddb"; "puts of \($size), \($system)");
  def against($a; $b): if of_model($a) and of_model($b) then of_model($a) / of_model($b) else ratio($a; $b) end;

  "# Ten thousand items, and a million", "",
  "Written by `make bench ARGS=--large`, with version \($m.version), on \($m.date): \($m.cores) cores (\($m.cpu)), \($m.memory / 1048576 | round) GB, \($m.kernel), \($m.fs).",
  "Other work took \($m.busy) % of the cores before. Items of 1 KB, \($m.connections) connections, the load generator on the same cores. Figures are medians of \($m.rounds) rounds, in which the model (t/bench/model.c) had its turn after ddb; ratios are those of neighbours, and a million items are compared with ten thousand by what both are to the model.",
  "With items of 4 KB and 100 KB, the time of ddb counts until the merges that follow a round have ended.", "",
  (["", "wanted", "is", ""] | row), "|---|---|--:|---|",
  least("puts, a million items / ten thousand"; 0.75; against("many puts"; "few puts")),
  seen("the same for ten minutes without a pause, by the rates alone"; ratio("overwrites"; "few puts")),
  least("strong gets, the same, when runs are merged"; 0.9; against("many gets"; "few gets")),
  seen("the same, right after these ten minutes"; ratio("many gets beside merges"; "few gets")),
  least("puts, ten thousand items / model"; 0.5; of_model("few puts")),
  least("strong gets, ten thousand items / model"; 0.6; of_model("few gets")),
  least("puts, a million items / dynalite on disk"; 2.5; ratio("many puts"; "dynalite puts")),
  least("puts of 4 KB, ten thousand items / model"; 0.4; larger(4096; "model")),
  least("the same / dynalite in memory"; 1.3; larger(4096; "dynalite-memory")),
  least("puts of 100 KB, a thousand items / model"; 0.5; larger(102400; "model")),
  least("the same / dynalite in memory"; 1; larger(102400; "dynalite-memory")),
  most("bytes a node writes for a byte put, ten thousand items"; 3; $v["few puts bytes"]),
  most("the same, a million items, in ten minutes of overwrites"; 7; $v["overwrites bytes"]),
  most("seconds to load a million items"; 110; $v["load s"]),
  most("ms, p99 of puts at 70 % of their rate, ten thousand items"; 10; $v["few puts at 70 % p99 ms"]),
  most("the same, a million items"; 15; $v["many puts at 70 % p99 ms"]),
  most("ms, the longest of all these"; 1000; [$all["few puts at 70 % longest ms", "many puts at 70 % longest ms"][]?] | max),
  seen("ms, p99 of the model at 70 % of its own rate, in turns with the first of these"; $v["few puts, model at 70 % p99 ms"]),
  seen("the same, with the second"; $v["many puts, model at 70 % p99 ms"]),
  seen("ms, p99 of syncs of the disk by itself, before the first of these"; $v["few puts, disk p99 ms"]),
  seen("the same, before the second"; $v["many puts, disk p99 ms"]),
  seen("ms, p99 of puts at that rate with all files in memory, ten thousand items"; $v["few puts in memory at 70 % p99 ms"]),
  most("MB of anonymous memory, all processes, ten seconds after the load"; 300; $v["memory MB"]),
  most("MB of the largest store at any moment of these overwrites (1.6 times the rows, which have 1,039 MB with their keys, and 256 MB)"; 1918; $v["disk MB"]),
  most("seconds from `ddb up` to the first strong get, a million items"; 1; $v["restart s"]),
  most("% of a core for 2,000 idle partitions, three nodes"; 2; $v["idle cpu %"]),
  most("files that a node has open then"; 300; $v["idle files"]),
  "", "## Requests a second", "",
  (["", "ten thousand items", "a million"] | row), "|---|--:|--:|",
  (["puts", "few puts", "many puts"], ["puts, ten minutes without a pause", "", "overwrites"], ["strong gets", "few gets", "many gets"], ["strong gets, beside merges", "", "many gets beside merges"], ["puts, model", "few puts, model", "many puts, model"],
   ["strong gets, model", "few gets, model", "many gets, model"], ["puts, dynalite on disk", "", "dynalite puts"]
	| [.[0]] + (.[1:] | map(if $v[.] then $v[.] | fixed(0) else "" end)) | row)
