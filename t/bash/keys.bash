# keys.bash: for the tests of `ddb key` and its relatives.

as() { # FILE COMMAND...: with the settings that `ddb key create` has printed into FILE
	(
		# shellcheck source=/dev/null
		. "./$1"
		"${@:2}"
	)
}

policy() { # EFFECT ACTION RESOURCE-JSON [CONDITION-JSON]
	echo "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"$1\",\"Action\":\"dynamodb:$2\",\"Resource\":$3${4:+,\"Condition\":$4}}]}"
}

assume() { # FILE ROLE: the same settings, for a session of the role that FILE's key has assumed
	cat "$1"
	as "$1" awscli sts assume-role --role-arn "arn:aws:iam::000000000000:role/$2" --role-session-name test | jq -er '.Credentials |
		@sh "export AWS_ACCESS_KEY_ID=\(.AccessKeyId) AWS_SECRET_ACCESS_KEY=\(.SecretAccessKey) AWS_SESSION_TOKEN=\(.SessionToken)"'
}
