# kubernetes.bash: a real Kubernetes on the hosts of boxes.bash.  Its control plane and its DNS run at the switch.
#
#	load bash/helpers
#	load bash/boxes
#	load bash/kubernetes
#
# kubectl and helm work in the namespace shop, which admits only restricted pods.  Pods have no control groups, so their
# requests and limits count only for the scheduler.

SWITCH=10.77.0.254
export CHART=$DDB_ROOT/contrib/helm/ddb

# Sets HELM_BIN, or skips the test.
need_helm() {
	temp_dir
	need_installed HELM_BIN tools/packages helm kubernetes-helm
	HELM_BIN+=/bin
	unset "${!HELM_KUBE@}" HELM_NAMESPACE
	export KUBECONFIG=$TEMP/kubeconfig
}

kubectl() {
	HOME=$TEMP box switch "$KUBERNETES/bin/kubectl" --warnings-as-errors "$@"
}

helm() {
	HOME=$TEMP box switch "$HELM_BIN/helm" "$@"
}

# It ends with the boxes.
serve_at_switch() { # PROGRAM OPTION...
	box switch setsid -f "$@" </dev/null &>"$TEMP/${1##*/}.log"
}

serve_at() { # HOST PROGRAM OPTION...
	at "$1" systemd-run --quiet --unit "${2##*/}" --property Delegate=yes --setenv PATH=/shared/bin:/usr/sbin:/usr/bin "${@:2}"
}

# A control plane without machines.  Skips the test if its programs cannot be had.
kubernetes_start() {
	local token bin
	need_helm
	need_installed KUBERNETES tools/packages kubernetes 'kubernetes-server=1.34' 'kubernetes-client=1.34' etcd coredns
	# shellcheck disable=SC2119
	boxes_start
	bin=$KUBERNETES/bin token=$(openssl rand -hex 16)
	echo "$token,admin,1,system:masters" >"$TEMP/tokens"
	openssl genrsa -out "$TEMP/accounts.key" 2048
	serve_at_switch "$bin/etcd" --data-dir "$TEMP/etcd" --unsafe-no-fsync
	# From 1.35 on, pods get the zone of their machine without this gate.
	serve_at_switch "$bin/kube-apiserver" --etcd-servers http://127.0.0.1:2379 --advertise-address $SWITCH \
		--cert-dir "$TEMP/certs" --token-auth-file "$TEMP/tokens" --service-cluster-ip-range 10.96.0.0/24 \
		--service-account-issuer https://test --service-account-{key,signing-key}-file="$TEMP/accounts.key" \
		--kubelet-preferred-address-types InternalIP --feature-gates PodTopologyLabelsAdmission=true
	wait_for test -s "$TEMP/certs/apiserver.crt"
	kubectl config set-cluster test --server https://$SWITCH:6443 --certificate-authority "$TEMP/certs/apiserver.crt" --embed-certs
	kubectl config set-credentials admin --token "$token"
	kubectl config set-context test --cluster test --user admin --namespace shop
	kubectl config use-context test
	wait_for kubectl get --raw /readyz
	serve_at_switch "$bin/kube-controller-manager" --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
		--controllers '*,-node-lifecycle-controller' --flex-volume-plugin-dir "$TEMP/plugins"
	serve_at_switch "$bin/kube-scheduler" --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
	kubectl create namespace shop
	kubectl label namespace shop pod-security.kubernetes.io/{enforce,warn}=restricted
}

# --- machines

# The image that holds a pod's namespaces open.
make_sandbox_image() ( # FILE
	mkdir "$TEMP/sandbox"
	cd "$TEMP/sandbox" || return
	cc -static -include unistd.h -o hold -x c - <<<'int main(void) { return pause(); }'
	tar -cf layer.tar hold
	jq -n --arg arch "$(dpkg --print-architecture)" --arg id "sha256:$(sha256sum <layer.tar | cut -c -64)" \
		'{architecture: $arch, os: "linux", config: {Entrypoint: ["/hold"]}, rootfs: {type: "layers", diff_ids: [$id]}}' >config.json
	echo '[{"Config": "config.json", "RepoTags": ["test.invalid/sandbox:1"], "Layers": ["layer.tar"]}]' >manifest.json
	tar -cf "$1" manifest.json config.json layer.tar
)

# What all machines need.  Each of them will load the images in /shared/images.
kubernetes_prepare_machines() {
	local debian shared=$BOXES/shared
	need runc
	need_installed debian tools/debian containerd containernetworking-plugins
	mkdir "$shared"/{bin,images}
	cp "$KUBERNETES"/bin/{kubelet,kube-proxy} "$debian"/usr/bin/{containerd,containerd-shim-runc-v2,ctr} \
		"$debian"/usr/lib/cni/{host-local,loopback,ptp} "$shared/bin"
	cp "$DDB_ROOT"/t/kubernetes/{containerd.toml,kubelet.yaml,kube-proxy.yaml} "$shared"
	install -m 644 "$KUBECONFIG" "$shared"
	make_sandbox_image "$shared/images/sandbox.tar"
	box switch sysctl -q net.ipv4.ip_forward=1
	serve_at_switch "$KUBERNETES/bin/coredns" -conf "$DDB_ROOT/t/kubernetes/Corefile"
	kubectl create -f "$DDB_ROOT/t/kubernetes/storage.yaml"
}

# Boots a host with a kubelet and one empty volume.  The switch routes between the pods of different hosts.
kubernetes_add_machine() { # HOST ZONE
	local address pods image
	box boot "$1"
	address=$(at "$1" hostname -i)
	pods=10.78.${address##*.}.0/24
	box switch ip route add "$pods" via "$address"
	at "$1" sh -e <<-END
		ip route add default via $SWITCH
		sysctl -q net.ipv4.ip_forward=1
		ln -sfT /run /var/run
		echo 'nameserver $SWITCH' >/etc/resolv.conf
		sed -i '/^hosts:/s/\$/ dns/' /etc/nsswitch.conf
		mkdir -p /etc/cni/net.d
		echo '{"cniVersion": "0.3.1", "name": "pods", "type": "ptp",
			"ipam": {"type": "host-local", "ranges": [[{"subnet": "$pods"}]], "routes": [{"dst": "10.0.0.0/8"}]}}' >/etc/cni/net.d/pods.conf
	END
	serve_at "$1" /shared/bin/containerd --config /shared/containerd.toml
	wait_for at "$1" /shared/bin/ctr version
	for image in "$BOXES"/shared/images/*; do
		at "$1" /shared/bin/ctr --namespace k8s.io images import "${image#"$BOXES"}"
	done
	serve_at "$1" /shared/bin/kubelet --config /shared/kubelet.yaml --kubeconfig /shared/kubeconfig \
		--node-labels "topology.kubernetes.io/zone=$2"
	wait_for kubectl wait "node/$1" --for condition=Ready
	serve_at "$1" /shared/bin/kube-proxy --config /shared/kube-proxy.yaml
	kubectl taint node "$1" node.kubernetes.io/not-ready-
	kubernetes_add_volume "$1"
}

kubernetes_add_volume() { # HOST
	kubectl create -f - <<-END
		{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"generateName": "$1-"},
		 "spec": {"capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "local",
		          "local": {"path": "$(at "$1" mktemp -d -p /srv)"},
		          "nodeAffinity": {"required": {"nodeSelectorTerms": [
		            {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["$1"]}]}]}}}}
	END
}

kubernetes_logs() {
	local file
	tail -n 3 "$TEMP"/*.log
	for file in "$BOXES"/?.pid; do
		[ ! -f "$file" ] || at "$(basename "$file" .pid)" journalctl -n 8 -u 'kube*' -u prometheus -u writer
	done
	kubectl get events --field-selector type=Warning
	kubectl get pods,pvc -o wide
	kubectl logs --selector app.kubernetes.io/name --all-containers --prefix --tail 15 --ignore-errors
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || [ ! -d "${BOXES:-}" ] || kubernetes_logs || :
	boxes_stop
}
