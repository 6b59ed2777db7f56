# The command lines of commands.txt, for tests that cover every command.
# shellcheck disable=SC2034
COMMANDS=$DDB_ROOT/t/bash/commands.txt

commands_built_in() {
	awk -F '"' '/^COMMAND/ && $2 !~ /--/ { print $2 }' "$DDB_ROOT/common/grammar/commands.def"
}

# The verbs in the first line of --help, or the commands that it lists.
commands_verbs() { # COMMAND
	ddb "$1" --help | awk '
		NR == 1 { for (i = split($0, word, /[][ |]+/); i > 3; i--) if (word[i] ~ /^[a-z][a-z-]+$/ && word[i] !~ /^(on|off|between)$/) print word[i] }
		listed { print $1 }
		/^Commands/ { listed = 1 }'
}

# The inputs of those lines, in the current directory.
commands_files() {
	echo '{"song": "Help"}' >item.json
	echo '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "dynamodb:GetItem", "Resource": "*"}]}' >policy.json
	echo '{"TableName": "filed", "KeySchema": [{"AttributeName": "song", "KeyType": "HASH"}], "BillingMode": "PAY_PER_REQUEST",
		"AttributeDefinitions": [{"AttributeName": "song", "AttributeType": "S"}]}' >table.json
	printf '[old]\naws_access_key_id = AKIAOLDOLDOLDOLDOLD1\naws_secret_access_key = %040d\n' 1 >keys.ini
	printf '%064d\n' 1 >other.key
	chmod 600 ./*.json keys.ini other.key
}
