#!/usr/bin/env bats
# The page of ddb web in Chromium: tables and items.  t/web/README describes the tests.
# bats file_tags=long
# prepare: t/web/prepare
load bash/helpers
load bash/web_page

@test "page: random and extreme items stay equal when they are saved" {
	cluster_start --replicas 1
	in_browser saving
}

@test "page: the editor has all types, and overwrites no concurrent change" {
	cluster_start --replicas 1 --any-key
	in_browser editor
}

@test "page: queries, scans and PartiQL" {
	cluster_start --replicas 1
	in_browser search
}

@test "page: tables, indexes and time to live" {
	cluster_start --replicas 1 --ttl-change 0
	in_browser tables
}

@test "page: backups and recovery" {
	cluster_start --replicas 1
	in_browser backups
}

@test "page: it is usable by keyboard" {
	cluster_start --replicas 1
	in_browser keyboard
}

@test "page: slips of the hand damage nothing" {
	cluster_start --replicas 1
	in_browser slips
}
