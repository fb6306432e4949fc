image:
  # Required. No image is published: build deploy/docker/Dockerfile and push it where your cluster can pull it.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Three or more survive the loss of one. Before you lower this, drain and remove the last pods' nodes.
replicas: 3

# Further settings of the nodes, by their names in docs/reference/settings.md, such as `maxmemory_policy: allkeys-lru`.
settings: {}

auth:
  # A Secret with the keys `password` (of the user `default`) and `cluster-secret`.
  # Empty: the chart generates one and reuses it on upgrades. That needs access to the cluster, so name your own if
  # you render with `helm template`, as Argo CD does.
  existingSecret: ""

tls:
  # TLS on every port. Choose this at installation: switching a running cluster takes three steps.
  enabled: false
  # A Secret with `ca.crt`, `tls.crt` and `tls.key`, as cert-manager writes. The certificate must allow server and
  # client authentication, and name *.RELEASE-headless.NAMESPACE.svc.CLUSTERDOMAIN and the Services.
  # Empty: the chart generates a CA and a certificate for ten years, and reuses them like the password.
  existingSecret: ""

persistence:
  size: 10Gi
  # Empty: the cluster's default.
  storageClass: ""

# A node sizes itself by its memory limit: 2Gi leaves 640 MiB for keys. See docs/operating/sizing.md.
resources:
  requests:
    cpu: 500m
    memory: 2Gi
  limits:
    memory: 2Gi

# `required` puts each pod on a machine of its own. Use `preferred` on a test cluster with fewer machines.
antiAffinity: required

# The failure domain over which pods and copies are spread: `node` or `zone`. `zone` needs the label
# topology.kubernetes.io/zone on pods, which Kubernetes sets from 1.35 on.
failureDomain: node

clusterDomain: cluster.local
nodeSelector: {}
tolerations: []
podAnnotations: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# One address for Redis clients without cluster support, and for clients outside Kubernetes, which cannot follow a
# redirect to a pod.
gateway:
  enabled: false
  replicas: 2
  serviceType: ClusterIP
  settings: {}
  resources:
    requests:
      cpu: 250m
      memory: 512Mi
    limits:
      memory: 512Mi

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  # A Secret whose key `token` holds the token of a user with the right `metrics`.
  # Empty: Prometheus gets the password of `default`, which has every right.
  tokenSecret: ""
