# kubelet.bash: leaves volumes as the kubelet does.

# secret_volume DIR GROUP MODE FILE...: make a Secret volume of these files, or update it.
secret_volume() {
	local version old file
	mkdir -p "$1"
	old=$(readlink "$1/..data" || :)
	version=$(mktemp -d "$1/..2026_01_01.XXXXXX")
	chmod 755 "$1" "$version"
	install -g "$2" -m "$3" "${@:4}" "$version"
	ln -s "${version##*/}" "$1/..data_tmp"
	mv -T "$1/..data_tmp" "$1/..data"
	for file in "${@:4}"; do
		[ -L "$1/${file##*/}" ] || ln -s "..data/${file##*/}" "$1"
	done
	[ -z "$old" ] || rm -r "${1:?}/$old"
}

# fs_group DIR GROUP: what fsGroup does to a volume when it is mounted.
fs_group() {
	chgrp -hR "$2" "$1"
	chmod -R ug+rw "$1"
	find "$1" -type d -exec chmod ug+x,g+s {} +
}

credentials_of() { # KEY-ID
	printf '[default]\naws_access_key_id = %s\naws_secret_access_key = DUMMY\n' "$1"
}
