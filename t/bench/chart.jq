# chart.jq: the README's chart, as SVG, from the files PART.jsonl that t/bench/run keeps (jq -nr -L t/bench).
# A panel has ddb, each replicated peer, and the fastest of the other peers.
include "figures";

def replicated: {ddb: "ddb", etcd: "etcd (JSON)", mongodb: "MongoDB"};
def single: {"dynoxide-memory": "Dynoxide", "dynalite-memory": "dynalite"};

# In pixels.
def margin: 20;
def top: 96;
def panel_width: 410;
def name_width: 100;
def bar_width: 230;
def row_height: 22;

def bars($names; $class): [group_by(.system)[] | .[0].system as $system | select($names[$system])
	| {name: $names[$system], class: (if $system == "ddb" then "ours" else $class end), rate: (map(.per_s) | median)}];

def panels: [("put", "get", "eventual") as $op | map(select(.op == $op and .per_s > 0)) | group_by(.size)[]
	| {title: "\({put: "Puts", get: "Strongly consistent gets", eventual: "Eventually consistent gets"}[$op]) of \(.[0].size | size_name)",
	   bars: (bars(replicated; "replicated") + [bars(single; "single") | max_by(.rate) | values] | sort_by(-.rate))}];

def three_digits: pow(10; (log10 | floor) - 2) as $unit | . / $unit | round * $unit | count;
def text($x; $y; $class): @html "<text x=\"\($x)\" y=\"\($y)\" class=\"\($class)\">\(.)</text>";
def box($x; $y; $width; $class): "<rect x=\"\($x)\" y=\"\($y - 12)\" width=\"\($width)\" height=\"15\" rx=\"2\" class=\"\($class)\"/>";

def panel($x; $y): .bars[0].rate as $most
	| (.title | text($x; $y; "bold")),
	  (.bars | to_entries[] | ($y + (.key + 1) * row_height) as $line | .value | (.rate / $most * bar_width | ceil) as $width
		| (.name | text($x; $line; "plain")), box($x + name_width; $line; $width; .class),
		  (.rate | three_digits | text($x + name_width + $width + 6; $line; "plain")));

def legend: ([0, "ours", "ddb: three synced replicas"], [220, "replicated", "others with three synced replicas"],
	[485, "single", "the fastest single-copy server, in memory"]) as [$x, $class, $what]
	| box(margin + $x; 58; 15; $class), ($what | text(margin + $x + 21; 58; "note"));

{} | parts | [.reads, .writes | values] | .[0][0].machine as $machine | all(is_quiet) as $quiet | add // [] | panels
| (((map(.bars | length) | max) + 2) * row_height - 6) as $panel_height
| [margin + 2 * panel_width, top + (length / 2 | ceil) * $panel_height - 16] as [$width, $height]
| "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"\($width)\" height=\"\($height)\" viewBox=\"0 0 \($width) \($height)\" font-family=\"sans-serif\" font-size=\"13\">",
  "<style>text{fill:#24292f}.page{fill:#fff}.note{fill:#59636e}.bold,.title{font-weight:bold}.title{font-size:16px}",
  ".ours{fill:#2f81f7}.replicated{fill:#d9822b}.single{fill:#8b949e}",
  "@media(prefers-color-scheme:dark){text{fill:#e6edf3}.page{fill:#0d1117}.note{fill:#9ba4ae}}</style>",
  "<rect class=\"page\" width=\"100%\" height=\"100%\"/>",
  ("Requests per second on \($machine.cores) cores, with \($machine.connections) connections\(if $quiet then "" else "; the machine was not quiet" end)"
	| text(margin; 30; "title")),
  legend,
  (to_entries[] | .key as $i | .value | panel(margin + $i % 2 * panel_width; top + ($i / 2 | floor) * $panel_height)),
  "</svg>"
