#!/usr/bin/env bats
# The examples of the README and the manual.  t/HACKING, "The manual", says how they are written.
load bash/helpers
load bash/examples

@test "examples: every page that has sessions has a test here" {
	cd "$DDB_ROOT"
	assert_equal "$(sed -n 's/^\trun_examples \(man\/\)\?//p' "$BATS_TEST_FILENAME" | sort)" \
		"$(find README.md man -type f ! -path man/README.md -exec t/examples pages {} + | sort)"
}

@test "examples: a wrong exit code or output fails the test" {
	local session
	temp_dir
	for session in '$ false' '$ true # exits 1' '$ false | cat' $'$ echo one\ntwo' $'$ echo one; echo two\none' $'$ echo one\n[o]ne'; do
		printf '```console\n%s\n```\n' "$session" >"$TEMP/page.md"
		"$DDB_ROOT/t/examples" script "$TEMP/page.md" >"$TEMP/script"
		run -1 . "$TEMP/script"
	done
	printf '```console\n$ seq 4\n1\n...\n4\n```\n' >"$TEMP/page.md"
	"$DDB_ROOT/t/examples" script "$TEMP/page.md" >"$TEMP/script"
	run -0 . "$TEMP/script"
}

@test "examples: README.md" {
	run_examples README.md
}

@test "examples: ddb-access(7)" {
	run_examples man/ddb-access.7.md
}

@test "examples: ddb-admin(1)" {
	run_examples man/ddb-admin.1
}

@test "examples: ddb-archive(8)" {
	run_examples man/ddb-archive.8
}

@test "examples: ddb-audit(5)" {
	run_examples man/ddb-audit.5
}

@test "examples: ddb-autoadmin(8)" {
	run_examples man/ddb-autoadmin.8
}

@test "examples: ddb-availability(1)" {
	run_examples man/ddb-availability.1
}

@test "examples: ddb-backup(1)" {
	run_examples man/ddb-backup.1
}

# bats test_tags=long
@test "examples: ddb-backups(7)" {
	run_examples man/ddb-backups.7.md
}

# bats test_tags=long
@test "examples: ddb-bench(1)" {
	run_examples man/ddb-bench.1
}

@test "examples: ddb-call(1)" {
	run_examples man/ddb-call.1
}

@test "examples: ddb-canary(8)" {
	run_examples man/ddb-canary.8
}

@test "examples: ddb-cert(1)" {
	run_examples man/ddb-cert.1
}

@test "examples: ddb-config(1)" {
	run_examples man/ddb-config.1
}

@test "examples: ddb-deploy(1)" {
	run_examples man/ddb-deploy.1
}

@test "examples: ddb-doctor(1)" {
	run_examples man/ddb-doctor.1
}

@test "examples: ddb-du(1)" {
	run_examples man/ddb-du.1
}

# bats test_tags=long
@test "examples: ddb-encrypt(1)" {
	run_examples man/ddb-encrypt.1
}

@test "examples: ddb-env(1)" {
	run_examples man/ddb-env.1
}

@test "examples: ddb-events(1)" {
	run_examples man/ddb-events.1
}

@test "examples: ddb-exit(7)" {
	run_examples man/ddb-exit.7
}

@test "examples: ddb-export(1)" {
	run_examples man/ddb-export.1
}

@test "examples: ddb-exporter(8)" {
	run_examples man/ddb-exporter.8
}

@test "examples: ddb-fault(1)" {
	run_examples man/ddb-fault.1
}

@test "examples: ddb-gac(8)" {
	run_examples man/ddb-gac.8
}

@test "examples: ddb-get(1)" {
	run_examples man/ddb-get.1
}

@test "examples: ddb-hardware(7)" {
	run_examples man/ddb-hardware.7.md
}

@test "examples: ddb-hostd(8)" {
	run_examples man/ddb-hostd.8
}

@test "examples: ddb-hot(1)" {
	run_examples man/ddb-hot.1
}

@test "examples: ddb-key(1)" {
	run_examples man/ddb-key.1
}

# bats test_tags=long
@test "examples: ddb-kit(1)" {
	run_examples man/ddb-kit.1
}

@test "examples: ddb-limits(1)" {
	run_examples man/ddb-limits.1
}

@test "examples: ddb-load(1)" {
	run_examples man/ddb-load.1
}

@test "examples: ddb-local(1)" {
	run_examples man/ddb-local.1
}

@test "examples: ddb-memds(8)" {
	run_examples man/ddb-memds.8
}

@test "examples: ddb-metrics(1)" {
	run_examples man/ddb-metrics.1
}

@test "examples: ddb-monitoring(7)" {
	run_examples man/ddb-monitoring.7.md
}

@test "examples: ddb-node(8)" {
	run_examples man/ddb-node.8
}

# bats test_tags=long
@test "examples: ddb-nodes(1)" {
	run_examples man/ddb-nodes.1
}

@test "examples: ddb-policy(1)" {
	run_examples man/ddb-policy.1
}

@test "examples: ddb-query(1)" {
	run_examples man/ddb-query.1
}

@test "examples: ddb-region(1)" {
	run_examples man/ddb-region.1
}

# bats test_tags=long
@test "examples: ddb-regions(7)" {
	run_examples man/ddb-regions.7.md
}

# bats test_tags=long
@test "examples: ddb-relay(8)" {
	run_examples man/ddb-relay.8
}

# bats test_tags=long
@test "examples: ddb-replica(1)" {
	run_examples man/ddb-replica.1
}

# bats test_tags=long
@test "examples: ddb-rescue(1)" {
	run_examples man/ddb-rescue.1
}

@test "examples: ddb-reset(1)" {
	run_examples man/ddb-reset.1
}

@test "examples: ddb-router(8)" {
	run_examples man/ddb-router.8
}

@test "examples: ddb-run(1)" {
	run_examples man/ddb-run.1
}

# bats test_tags=long
@test "examples: ddb-scaling(7)" {
	run_examples man/ddb-scaling.7.md
}

# bats test_tags=long
@test "examples: ddb-scrub(8)" {
	run_examples man/ddb-scrub.8
}

@test "examples: ddb-search(1)" {
	run_examples man/ddb-search.1
}

@test "examples: ddb-split(1)" {
	run_examples man/ddb-split.1
}

@test "examples: ddb-sql(1)" {
	run_examples man/ddb-sql.1
}

@test "examples: ddb-status(1)" {
	run_examples man/ddb-status.1
}

@test "examples: ddb-store(5)" {
	run_examples man/ddb-store.5
}

# bats test_tags=long
@test "examples: ddb-sync(1)" {
	run_examples man/ddb-sync.1
}

@test "examples: ddb-tables(1)" {
	run_examples man/ddb-tables.1
}

# bats test_tags=long
@test "examples: ddb-tail(1)" {
	run_examples man/ddb-tail.1
}

@test "examples: ddb-template(5)" {
	run_examples man/ddb-template.5
}

@test "examples: ddb-terraform(7)" {
	run_examples man/ddb-terraform.7.md
}

@test "examples: ddb-testing(7)" {
	run_examples man/ddb-testing.7.md
}

# bats test_tags=long
@test "examples: ddb-timelines(7)" {
	run_examples man/ddb-timelines.7.md
}

# bats test_tags=long
@test "examples: ddb-top(1)" {
	run_examples man/ddb-top.1
}

@test "examples: ddb-tour(7)" {
	run_examples man/ddb-tour.7.md
}

@test "examples: ddb-trace(1)" {
	run_examples man/ddb-trace.1
}

@test "examples: ddb-transact(1)" {
	run_examples man/ddb-transact.1
}

# bats test_tags=long
@test "examples: ddb-trigger(8)" {
	run_examples man/ddb-trigger.8
}

# bats test_tags=long
@test "examples: ddb-up(1)" {
	run_examples man/ddb-up.1
}

@test "examples: ddb-upgrade(1)" {
	run_examples man/ddb-upgrade.1
}

@test "examples: ddb-user(1)" {
	run_examples man/ddb-user.1
}

@test "examples: ddb-wal(1)" {
	run_examples man/ddb-wal.1
}

@test "examples: ddb(1)" {
	run_examples man/ddb.1
}
