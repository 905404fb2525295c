# docs/operations/kubernetes.md creates the Secrets that these values name.

# With useGlobal, the chart reads these keys, which a parent chart shares with all its subcharts:
#   imageRegistry or image.registry: the default of image.registry.
#   imagePullSecrets: further pull Secrets.
#   compatibility.openshift.adaptSecurityContext: force omits the user and group ids, and auto does so on OpenShift.
global: {}
useGlobal: false
# For the condition of a parent chart's dependency.
enabled: true

# They replace "ringwatch" in the label app.kubernetes.io/name, and in the objects' names. Each is the default of the other.
# Choose them before the first install: other names mean other volumes.
nameOverride: ''
fullnameOverride: ''
# For every object. Pods get the labels too.
commonLabels: {}
commonAnnotations: {}

image:
  # The prefix of the four image names, such as registry.example.com/monitoring.
  registry: ''
  # Default: the chart's version.
  tag: ''
  pullPolicy: IfNotPresent
  # Names of Secrets, which the agents' namespace needs too.
  pullSecrets: []
# The same, as [{ name: NAME }].
imagePullSecrets: []

# Values for all pods. Each component (broker, gateway, configSync, agent, scraper and backup) accepts them too:
# its keys replace those of a map, and its items extend a list. Agents inherit only the first four.
podLabels: {}
podAnnotations: {}
# Merged over runAsNonRoot, the RuntimeDefault seccomp profile, and 1000 as runAsUser, runAsGroup and fsGroup.
# null removes a field.
podSecurityContext: {}
# Merged over a read-only root file system, no privilege escalation and no capabilities.
securityContext: {}
nodeSelector: {}
tolerations: []
affinity: {}
hostAliases: []
dnsConfig: {}
# Variables in the syntax of Kubernetes, which allows valueFrom. The URLs of Consul and Redis, and backup.s3, can refer to them as $(NAME).
extraEnv: []
envFrom: []
extraVolumes: []
extraVolumeMounts: []
# One account for the servers and jobs that have no serviceAccount of their own. Default: the namespace's account.
serviceAccount: { create: false, name: '', automount: false, annotations: {}, labels: {} }

# Each component also accepts:
#   labels, annotations: for its workload.
#   topologySpreadConstraints, initContainers, priorityClassName, schedulerName, runtimeClassName,
#   terminationGracePeriodSeconds: as in a pod's spec.
#   extraContainers: sidecars. The backup has none, because its Job would never end.
#   startupProbe, livenessProbe, readinessProbe: the timing and failureThreshold of the probes that it has.

secretNames:
  ca: ringwatch-ca
  access: ringwatch-access
  sessions: ringwatch-sessions
  gatewayToken: ringwatch-gateway-token
  jobsToken: ringwatch-jobs-token
  agent: ringwatch-agent

clusterDomain: cluster.local

certificates:
  # cert-manager: its csi-driver gives each pod a key, and renews the certificate.
  # secrets: you issue and renew the certificates, and every broker pod can read the keys of all brokers.
  # A broker's data is bound to the name in its certificate, so choose before the first start.
  source: cert-manager
  # The cluster's name in every certificate, as given to `ringwatch certs init`.
  cluster: prod
  duration: 720h
  # Without a name, the chart creates an Issuer for the CA in secretNames.ca.
  issuer: { name: '', kind: Issuer, group: cert-manager.io }
  # A Secret whose ca.pem has further CAs to trust, such as those of Redis, Consul, S3 or a receiver.
  extraCaSecretName: ''

receivers:
  # A Secret with receivers.yml and the files that it names. Without a name, nobody is notified.
  secretName: ringwatch-receivers

broker:
  replicas: 3
  # It holds about 32 GiB of history and rollups, the log, and a reserve.
  # Kubernetes rejects a later change of this value or of configSync.storage; see "Upgrade and uninstall" in the manual.
  storage: { size: 40Gi, className: '' }
  # A broker fits its caches, its queries and its series budget into the memory request. The rest of the limit
  # is for garbage that awaits collection.
  resources:
    requests: { cpu: '1', memory: 2Gi }
    limits: { memory: 3Gi }
  # required needs a node for each broker. preferred lets brokers share a node.
  nodeSpread: required
  # required needs the label topology.kubernetes.io/zone on the nodes.
  zoneSpread: preferred
  # A deleted pod serves this long before it gets SIGTERM, while proxies remove it from their endpoints.
  drainSeconds: 5
  # Keeps the cluster version until "ringwatch finalise", so that an upgrade can be rolled back.
  holdVersion: false
  # The Service ringwatch-ingest: type, labels, annotations, loadBalancerClass, loadBalancerSourceRanges,
  # externalTrafficPolicy and ipFamilyPolicy. dnsNames adds names to cert-manager's certificates.
  service: {}
  podDisruptionBudget: { enabled: true }
  # A cluster-scoped admission policy that allows the removal of only one broker at a time.
  scaleDownPolicy: { enabled: true }
  nodeSelector: {}
  tolerations: []
  # Further variables, such as RINGWATCH_STORE_BYTES_MAX: 150GiB. Each component has this value.
  # Do not repeat a variable that the chart sets: Kubernetes rejects the duplicate.
  env: {}

gateway:
  replicas: 2
  # As for the broker.
  drainSeconds: 5
  service: {}
  podDisruptionBudget: { enabled: true }
  # The limit holds the replay buffer of 128 MiB, the query cache of 32 MiB and the responses in flight.
  resources:
    requests: { cpu: 250m, memory: 384Mi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []
  env: {}

configSync:
  storage: { size: 1Gi, className: '' }
  resources:
    requests: { cpu: 50m, memory: 192Mi }
    limits: { memory: 512Mi }
  nodeSelector: {}
  tolerations: []
  env: {}

# Measures each node.
agent:
  enabled: true
  # It needs the Pod Security level privileged. Default: the release's namespace with the suffix -agent.
  namespace: ''
  resources:
    requests: { cpu: 20m, memory: 128Mi }
    limits: { memory: 256Mi }
  nodeSelector: { kubernetes.io/os: linux }
  tolerations: [{ operator: Exists }]
  # Such as { rollingUpdate: { maxUnavailable: 10% } }. Default: one node at a time.
  updateStrategy: {}
  env: {}

# An agent that scrapes the pods and Services with the annotation prometheus.io/scrape, and the kubelets.
scraper:
  enabled: true
  # A Secret with agent.token and ca.pem. A separate token has its own share of the series budget. Default: secretNames.agent.
  secretName: ''
  # Retires the host of a node that Kubernetes has removed. The scraper's token needs the right read.
  # It adds the label kubernetes_cluster to the agents' hosts.
  retireRemovedNodes: false
  serviceAccount: { create: true, name: '' }
  interval: 30s
  # Restricts the discovery of pods and Services, and its rights. Default: all namespaces.
  namespaces: []
  kubelets:
    enabled: true
    # Set it if the cluster's CA has not signed the kubelets' certificates.
    insecureSkipVerify: false
    # The metric_relabel_configs of the jobs kubelet and cadvisor. The manual has values for 100 nodes.
    metricRelabelConfigs: []
    cadvisorMetricRelabelConfigs: []
  # Further scrape_configs of a prometheus.yml, and the rules of a ClusterRole that they need.
  extraJobs: []
  extraRules: []
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []
  env: {}

# The scraper's roles and their bindings.
rbac: { create: true }

redis:
  # Such as rediss://redis.example.com:6379, without a password. Without a URL, brokers use the embedded store.
  url: ''
  # A Secret with the credentials files broker and config, one for each ACL user.
  secretName: ''

configRedis:
  # The Redis for the copy of the configuration. Default: redis.url, unless that is a Redis Cluster, whose URL you repeat here.
  url: ''
  # A Secret with the credentials file config. It may be the Secret of redis.
  secretName: ''

consul:
  # The URL of one agent, or of several separated by commas; not a Service that balances between agents.
  # Without a URL, config-sync stores the configuration on its volume.
  url: ''
  # A Secret with the ACL tokens broker, config-sync and gateway.
  secretName: ''

# With an endpoint, a Job writes the documents buckets/history and routes/all, which move all history to S3.
# It has the resources, pod metadata, security contexts, service account and scheduling of configSync.
s3:
  endpoint: ''
  bucket: ''
  prefix: ''
  region: ''
  # path (the default) or virtual-host.
  addressing: ''
  # secret, or the role of broker.serviceAccount or of the node: web-identity (IRSA), container (EKS Pod Identity) or instance.
  credentialSource: secret
  # A Secret with the credentials file s3. A role needs none.
  secretName: ringwatch-s3

backup:
  enabled: false
  # A cron schedule in UTC, and its interval, from which RingwatchBackupOverdue is timed.
  schedule: 15 2 * * *
  expectEvery: 1d
  keep: 14
  # Without a URL, backups go to a volume of this size, which outlives the release.
  storage: { size: 40Gi, className: '' }
  s3:
    # s3://BUCKET/PREFIX
    url: ''
    endpoint: ''
    region: ''
    # As for the history, with backup.serviceAccount.
    addressing: ''
    credentialSource: secret
    # A Secret with the credentials file s3. A role needs none.
    secretName: ringwatch-backup-s3
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []
  env: {}

ingress:
  # The dashboard's public name. Without it, the chart has no Ingress.
  # Add enabled: false if you publish this name with your own Route or HTTPRoute.
  host: ''
  className: ''
  tlsSecretName: ''
  labels: {}
  # The controller must use HTTPS to reach the gateways, which most controllers read from an annotation.
  annotations: {}
  # The networks of the controller's pods, whose X-Forwarded-For header the gateways trust.
  trustedProxies: []

# Each list has the peers of a NetworkPolicy. ringwatch's own pods always have the access that they need.
networkPolicy:
  enabled: true
  # Who may reach the brokers' HTTP and gRPC ports, and the gateways. Default: every address.
  # With an Ingress, readers must include the controller's pods.
  senders: []
  readers: []
  # Who may reach config-sync. Default: nobody.
  configClients: []

priorityClass:
  # An existing class. Without a name, the chart creates a class with this value, which preempts no pod.
  # The value of a class is immutable.
  name: ''
  value: 1000000
  # With false and no name, the pods have the cluster's default priority.
  create: true

# Further objects of the release. A string is rendered as a template.
extraObjects: []
