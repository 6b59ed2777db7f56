# access_feed.bash: for the tests of how users and keys reach routers and the archive.

new_key() { # USER OPTION...: prints ID:SECRET
	ddb key create "$@" --json | jq -er '.access_key_id + ":" + .secret_access_key'
}

# What one GetItem on the table music gets: OK, or the type of the error.  It is sent only once, so it shows what the router knew before.
outcome() { # ID:SECRET [PORT]
	local answer
	answer=$(AWS_ACCESS_KEY_ID=${1%%:*} AWS_SECRET_ACCESS_KEY=${1#*:} DDB_PORT=${2:-$DDB_PORT} \
		post_once GetItem '{"TableName":"music","Key":{"id":{"S":"1"}}}' --max-time 20) || return 1
	[[ $answer =~ \#([A-Za-z]+)\" ]] && echo "${BASH_REMATCH[1]}" || echo OK
}

gets() { # OUTCOME ID:SECRET [PORT]
	assert_equal "$(outcome "${@:2}")" "$1"
}

deny_reading() { # USER: a resource policy
	echo "{\"Statement\":{\"Effect\":\"Deny\",\"Action\":\"dynamodb:GetItem\",\"Resource\":\"*\",
		\"Principal\":{\"AWS\":\"arn:aws:iam::000000000000:user/$1\"}}}"
}
