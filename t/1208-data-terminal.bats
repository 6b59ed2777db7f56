#!/usr/bin/env bats
# What others have written, on a terminal: names and values with control characters, on a cluster that all tests here share.
load bash/helpers
shared_cluster

ESC=$'\e]0;title\a'                  # would rename the window
CSI=$'\u009b31m'                     # begins a control sequence, in one character

setup() {
	need script bsdutils
	T=tab$BATS_TEST_NUMBER
	ddb create "$T" --key "k$CSI:S" --global "by-x=x$ESC"
	ddb put "$T" "$(jq -nc --arg k "k$CSI" --arg v "two"$'\n'"lines$ESC$CSI" --arg x "x$ESC" '{($k): "a", v: $v, ($x): "\u007f"}')"
}

# What a terminal gets from a command: its lines, with \r before each \n.
terminal() {
	script -qefc "$(printf '%q ' "$@")" /dev/null </dev/null
}

# Nothing in these files acts on a terminal: of control characters they have ends of lines and tabs.
are_harmless() { # FILE...
	python3 - "$@" <<-'P'
		import sys, unicodedata
		for name in sys.argv[1:]:
		    text = open(name, newline="", encoding="utf-8").read()
		    bad = [c for c in text.replace("\r\n", "\n") if unicodedata.category(c) == "Cc" and c not in "\n\t"]
		    if bad or not text:
		        sys.exit(f"{name}: {bad!r} in {text!r}")
	P
}

@test "terminal: no command that prints names and values lets them act" {
	local out=$BATS_TEST_TMPDIR/out n=0
	ddb tag "$T" "a=b"
	ddb ttl "$T" "t$CSI"
	while read -r words; do
		eval "terminal ddb $words" >"$out.$n" || [[ $words == *nothing* ]]
		n=$((n + 1))
	done <<-'W'
		scan $T
		scan $T --typed
		scan $T --csv
		scan $T --tsv
		query $T a
		get $T a
		dump $T
		desc $T
		desc $T --json
		desc $T --schema
		index $T
		index $T --json
		tables
		tables --long
		tables --json
		tag $T
		ttl $T
		call Scan "{\"TableName\":\"$T\"}"
		status
		status --json
		get "nothing$ESC$CSI" a
		get $T a "nothing$ESC$CSI"
		"nothing$ESC$CSI"
		scan $T "--nothing$ESC$CSI"
		scan $T --filter "nothing$ESC$CSI"
		load $T "nothing$ESC$CSI"
	W
	[ "$n" -eq 26 ]
	are_harmless "$out".*
}

@test "terminal: a value is one line there, and JSON means the same" {
	run -0 terminal ddb scan "$T" --csv --select v
	assert_output $'v\r\ntwo\\nlines\\u001b]0;title\\u0007\\u009b31m\r'
	run -0 terminal ddb get "$T" a
	assert_equal "$(jq -cS . <<<"$output")" "$(ddb get "$T" a | jq -cS .)"
}

@test "terminal: a pipe gets the bytes as they are" {
	run -0 ddb scan "$T" --csv --select v
	assert_output $'v\n"two\nlines'"$ESC$CSI\""
	run -0 ddb desc "$T"
	assert_line --partial "k$CSI (S)"
	assert_line --partial "x$ESC (S)"
	ddb ttl "$T" "t$CSI"
	run -0 ddb ttl "$T"
	assert_output "t$CSI"
}
