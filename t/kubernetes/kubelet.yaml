apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDomain: cluster.local
clusterDNS: [10.77.0.254]

# Only the test reaches a box.
authentication:
  anonymous: {enabled: true}
authorization: {mode: AlwaysAllow}

# A box can limit no resource.
featureGates: {KubeletInUserNamespace: true}
cgroupsPerQOS: false
enforceNodeAllocatable: []
localStorageCapacityIsolation: false

# The machine's swap and free space are none of the test's business.
failSwapOn: false
evictionHard: {memory.available: 0%}
imageGCHighThresholdPercent: 100
