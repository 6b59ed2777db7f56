# verdicts.jq: the targets and their verdicts, which t/bench/run prints after the page, from its files PART.jsonl (jq -nr -L t/bench).
include "figures";
include "targets";

def is_met: if .relation == ">=" then .value >= .wanted else .value <= .wanted end;

def verdicts(targets): table(["", "wanted", "is", ""]; targets | ["\(.part): \(.what)", "\(.relation) \(.wanted)"]
	+ if .value == null then ["not measured", "-"] else [(.value | short), if is_met then "PASS" else "FAIL" end] end);

def part($part; targets): .[$part] // [] | targets | . + {$part};

{} | parts
| [part("lone"; lone_targets), part("start"; start_targets), part("kinds"; kinds_targets), part("reads"; reads_targets),
   part("writes"; writes_targets), part("million"; million_targets), part("partitions"; partitions_targets),
   part("failover"; failover_targets), part("faults"; faults_targets),
   (part("large"; large_targets), part("backup"; backup_targets), part("bucket"; bucket_targets) | further)]
| "", "## Targets", verdicts(.[] | select(.further | not)),
  "", "## Further targets", verdicts(.[] | select(.further))
