#!/usr/bin/env bats
# The certificate of the port for HTTPS: issued by the host, or read from files that are renewed.
load bash/helpers
load bash/homes

setup() {
	temp_dir
	cd "$TEMP" || return
	choose_net
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 12 "$TEMP"/?/log/{ddb,router}.log || true
	homes_down
	temp_remove
}

is_trusted() { # HOST NAME [AUTHORITY]
	curl -sS --noproxy '*' --cacert "${3:-a/tls/ca.pem}" --connect-to "::$NET.${NUMBER[$1]}:" "https://$2:8443/"
}

@test "each host issues a certificate for its address and for tls-name, also if it encrypts" {
	ddb encrypt new-key key
	enrol a init --encryption-key key --tls-listen "$NET.1:8443" >token 2>said
	grep "On each: .* --tls-listen ADDRESS:8443" said
	at b config set tls-listen "$NET.2:8443"
	enrol b join --encryption-key key --token-file token
	is_trusted b "$NET.2"
	run -60 is_trusted b ddb.example
	at a config set tls-name ddb.example
	assert_equal "$(at a key create app --read notes --json | jq -r .tls_endpoint)" https://ddb.example:8443
	is_trusted a ddb.example
	wait_for is_trusted b ddb.example
	openssl s_client -connect "$NET.1:8443" </dev/null >shown
	openssl verify -x509_strict -purpose sslserver -CAfile a/tls/ca.pem shown
	run -0 openssl x509 -in shown -noout -ext subjectAltName
	refute_output --partial URI # a role
	eval "$(at a env)"
	AWS_CA_BUNDLE=a/tls/ca.pem ddb tables --endpoint "https://$NET.2:8443"
}

@test "a certificate follows a clock that is set" {
	own_clocks
	enrol a init --tls-listen "$NET.1:8443" >token
	clock_set router +72h
	wait_for refute -60 is_trusted a "$NET.1"
	clock_set router 0
	wait_for is_trusted a "$NET.1"
}

@test "a cluster without an authority needs a certificate, and tls-name is one name" {
	run -2 at a up -d --port 0 --tls-listen "$NET.1:8443"
	assert_output --partial 'needs tls-cert and tls-key'
	assert [ ! -e a ]
	at a up -d --port 0 --replicas 1
	run -2 at a config set tls-listen "$NET.1:8443"
	assert_output --partial 'needs tls-cert and tls-key'
	run -2 ddb-router --home a --listen 127.0.0.1:0 --tls-listen "$NET.1:8443"
	for name in a,b ddb.example:8443 https://ddb.example '*.example'; do
		run -2 at a config set tls-name "$name"
		assert_output --partial 'is not a DNS name or an IP address'
	done
}

@test "a certificate behind a link is loaded when the link is turned" {
	for version in 1 2; do
		mkdir $version
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ddb.example \
			-keyout $version/key -out $version/cert
	done
	ln -s 1 secrets
	at a up -d --port 0 --replicas 1 --tls-listen "$NET.1:8443" --tls-cert secrets/cert --tls-key secrets/key
	is_trusted a ddb.example 1/cert
	ln -sfn 2 secrets
	rm -r 1
	wait_for is_trusted a ddb.example 2/cert
}
