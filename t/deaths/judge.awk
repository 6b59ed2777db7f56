# judge.awk: awk -f judge.awk JOURNAL prints the unplanned deaths that it has not printed before, and exits 1 if there are any.
# README has the rules.  The journal has these records, from t/tools/preload/deaths.c and from the test:
#
#	namespace INODE               the test's namespace of process ids; the first record
#	begin ID PARENT TIME COMMAND  a program of ddb has started, in a process that exists since TIME
#	fork ID PARENT TIME           one of them has forked
#	sent ID SIGNAL [SENDER]       a signal is about to be sent; without SENDER, by the test.  -ID is a process group
#	note ID TEXT                  the process says why it is going to die
#	end ID exit CODE [REAPER]     reported by the process itself, or by the one that has waited for it
#	end ID signal SIGNAL [REAPER]
#	logged NAME HOW               a death that was found in a log
#	expect PATTERN                the test permits the deaths that match
#	next                          the next test begins, and the patterns end
#	judged LINE                   this script has dealt with the death in that line
#
# An ID is PID@INODE, or a plain PID in the test's namespace.  Process ids are reused, so the arrays below are indexed by
# the number of the line in which a process first appears.

BEGIN {
	split("HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU " \
	      "XFSZ VTALRM PROF WINCH IO PWR SYS", signal_names)
	journal = ARGV[1]
	read_journal()
	find_vanished()
	for (i = 1; i <= deaths; i++)
		judge(i)
	exit unplanned > 0
}

# Takes in the lines that it has not read yet.
function read_journal(    n) {
	while ((getline < journal) > 0)
		if (++n > lines) {
			lines = n
			take_record()
		}
	close(journal)
}

function take_record() {
	if ($1 == "namespace")
		own_namespace = $2
	else if ($1 == "begin" || $1 == "fork")
		take_start()
	else if ($1 == "sent")
		take_signal()
	else if ($1 == "note")
		note[process($2)] = after(2)
	else if ($1 == "end" && (NF == 4 || descends(process($2), process($5))))
		take_end(process($2), $3 == "exit" ? "exit " $4 : signal_name($4))
	else if ($1 == "logged")
		add_death(lines, $2 " " ($3 == "exit" ? "exit " $4 : signal_name($4)), "found in a log")
	else if ($1 == "expect")
		patterns = patterns "|" after(1)
	else if ($1 == "next")
		patterns = ""
	else if ($1 == "judged")
		judged[$2] = 1
}

# The record without its first fields.
function after(fields,    text) {
	for (text = $0; fields > 0; fields--)
		sub(/^[^ ]* ?/, "", text)
	return text
}

function signal_name(signal) {
	signal = toupper(signal in signal_names ? signal_names[signal] : signal)
	return signal ~ /^SIG/ ? signal : "SIG" signal
}

function is_crash(how) {
	return how ~ /^SIG(SEGV|BUS|ABRT|FPE|ILL|TRAP|SYS)$/
}

function full_id(id) {
	sub(/^-/, "", id)
	return id ~ /@/ ? id : id "@" own_namespace
}

# The process that had this id last; 0 if it is none of ddb's.
function process(id,    p) {
	p = current[full_id(id)]
	return p in id_of ? p : 0
}

# The process that has this id now.  It may be about to write its first record.
function living_process(id) {
	id = full_id(id)
	if (!current[id] || current[id] in ended)
		current[id] = lines
	return current[id]
}

# ddb also waits for other programs, such as the command of a trigger.  They write no record, and may reuse the id of
# an earlier process.  So a reaper's report counts only for its own descendants.
function descends(p, ancestor) {
	return p && parent[p] && (parent[p] == ancestor || descends(parent[p], ancestor))
}

# A process that executes another program of ddb stays the same process.  Another start time means that the id was reused:
# nobody records the end of a daemon that is killed together with its supervisor.
function take_start(    p) {
	if (process($2) && ($1 == "fork" || start_time[process($2)] != $4))
		delete current[$2]
	p = living_process($2)
	if (!(p in id_of)) {
		id_of[p] = $2
		start_time[p] = $4
		parent[p] = process($3)
		name[p] = "child-of-" name[parent[p]]
		command[p] = command[parent[p]]
	}
	if ($1 == "fork") {
		is_forked[p] = 1
		return
	}
	is_program[p] = 1
	command[p] = after(4)
	if (p in is_daemon)
		return          # a daemon that executes itself keeps its name
	name[p] = $5 == "ddb" ? $5 : substr($5, 5)
	if (name[p] == "node" && match($0, / --node [^ ]+/))
		name[p] = "node-" substr($0, RSTART + 8, RLENGTH - 8)
	if ($5 ~ /^ddb(-up|-admin)?$/) {
		if (p in is_supervisor)
			name[p] = "supervisor"
		return
	}
	if (/ --ready-fd /)
		is_daemon[p] = 1
	else if (name[parent[p]] == "archive")
		name[p] = "archive-job"
	if (/ --life-fd / && parent[p] && p in is_daemon) {
		is_supervised[p] = is_supervisor[parent[p]] = 1
		name[parent[p]] = "supervisor"
	}
}

function stop_requests(p) {
	return ((p, "SIGTERM") in was_sent ? was_sent[p, "SIGTERM"] : 0) + ((p, "SIGINT") in was_sent ? was_sent[p, "SIGINT"] : 0)
}

# A supervisor kills its daemons at the third request to stop.  Otherwise it kills only a daemon that does not stop in
# time.  That is a hang, unless the test has suspended the daemon.
function take_signal(    p, signal) {
	p = living_process($2)
	signal = signal_name($3)
	if (signal == "SIGSTOP" || signal == "SIGCONT" && !stop_requests(p))
		is_suspended[p] = signal == "SIGSTOP"
	if (signal == "SIGKILL" && NF == 4 && p in is_supervised && process($4) != p && !is_suspended[p] &&
	    stop_requests(parent[p]) < 3) {
		note[p] = "it did not stop in time, so its supervisor killed it"
		return
	}
	was_sent[p, signal]++
}

# This process or one of its ancestors was killed on purpose.  Children of ddb's programs die with their parents.
function was_killed(p) {
	return p && ((p, "SIGKILL") in was_sent || was_killed(parent[p]))
}

function was_stopped(p) {
	return stop_requests(p) || was_killed(p) || parent[p] in ended && p in is_supervised
}

# The supervisor of `ddb up -d`, once that command has reported success.  No test can see its exit code.
function is_detached(p) {
	return p in is_supervisor && p in is_forked && parent[p] in ended && ended[parent[p]] == "exit 0"
}

function is_planned(p, how) {
	if (is_crash(how))
		return 0
	if (how == "SIGKILL")
		return !(p in is_program || p in is_supervisor) || was_killed(p)
	if (!(p in is_daemon) && !is_detached(p))
		return 1
	if (how == "exit 3")            # a second SIGTERM tells a daemon to leave without finishing its requests
		return stop_requests(p) > 1
	return how == "exit 0" ? was_stopped(p) : (p, how) in was_sent
}

# The process and its parent may both report the same end.
function take_end(p, how) {
	if (p == 0 || p in ended && ended[p] == how)
		return
	ended[p] = how
	if (!is_planned(p, how)) {
		has_died[p] = 1
		add_death(lines, name[p] " " how, describe(p))
	}
	if (how == "exit 0")
		explained_by[lines] = parent[p]
}

function describe(p) {
	return "pid " (id_of[p] + 0) ", " command[p] (p in note ? "\n    " note[p] : "")
}

function add_death(line, what, details) {
	death_line[++deaths] = line
	death[deaths] = what
	death_details[deaths] = details
}

function is_running(id,    file, stat) {
	file = "/proc/" (id + 0) "/stat"
	getline stat < file
	close(file)
	return stat != "" && stat !~ /\) Z /
}

# Nobody reports the SIGKILL of a supervisor, or of a daemon that the test has started itself.  The journal is read once
# more after the look at /proc, because a process may have ended normally in between.
function find_vanished(    p, gone) {
	for (p in id_of)
		if ((p in is_supervisor || p in is_daemon && !(p in is_supervised)) && !(p in ended) &&
		    id_of[p] ~ "@" own_namespace "$" && !is_running(id_of[p]))
			gone[p] = 1
	read_journal()
	for (p in gone)
		if (!(p in ended) && !was_killed(p + 0)) {
			has_died[p] = 1
			add_death(p, name[p] " vanished", describe(p))
		}
}

function is_expected(text) {
	return patterns != "" && text ~ "^(" substr(patterns, 2) ")$"
}

# A daemon leaves by itself when its supervisor has died, which is not a second death.
function judge(i,    pid) {
	if (death_line[i] in judged || explained_by[death_line[i]] in has_died)
		return
	print "judged", death_line[i] >>journal
	pid = death_details[i]
	sub(/,.*/, "", pid)
	if (is_expected(death[i]) || is_expected(death[i] " of " pid))
		return
	print "unplanned death: " death[i] " (" death_details[i] ")"
	unplanned++
}
