#!/usr/bin/env bats
# The page of ddb web with another server than ddb: Dynoxide.
# bats file_tags=long
# prepare: t/web/prepare
# prepare: t/tools/dynoxide
load bash/helpers
load bash/sync
load bash/web_page

with_dynoxide() { # NAME
	dynoxide_start old
	. old.env
	AWS_SECRET_ACCESS_KEY=in-no-answer in_browser "$1"
}

@test "page with Dynoxide: tables, indexes and time to live" {
	with_dynoxide tables
}

@test "page with Dynoxide: queries, scans and PartiQL" {
	with_dynoxide search
}

@test "page with Dynoxide: items stay equal when they are saved" {
	ROUNDS=4 NAMED='random|digits|levels|awkward|empty' with_dynoxide saving
}

@test "page with Dynoxide: a concurrent change is not overwritten" {
	NAMED='just before' with_dynoxide editor
}
