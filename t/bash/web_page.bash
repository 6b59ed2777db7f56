# web_page.bash: runs the tests of t/web that need a browser.

in_browser() { # NAME
	local -x CHROMIUM=${CHROMIUM:-}
	need_node
	need_installed CHROMIUM web/prepare
	node ${NAMED:+--test-name-pattern="$NAMED"} "$DDB_ROOT/t/web/$1.test.mjs" 3>&-
}
