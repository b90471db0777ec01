# The image of docs/deploy/Dockerfile, with its tag, in your registry.
image: conveyor
imagePullSecrets: []

# The name of the StatefulSet, with which all other names begin. By default it is RELEASE-conveyor.
# Set it only when you install: under another name, the routers start with empty volumes.
fullnameOverride: ""
# The pods name no user and no group, so that OpenShift can choose them.
openshift: false

# The first 1, 3 or 5 pods found the cluster, and vote. Further pods only work.
founders: 3
# The number of pods, at least `founders`. Without it, an upgrade keeps what `kubectl scale` has set.
# 0 stops all routers, and keeps their volumes.
replicas: null
autoscaler:
  enabled: false
  minReplicas: null # by default `founders`
  maxReplicas: 12
  cpuPercent: 80 # of resources.requests.cpu

# The files of the routers' folder, by name: pipelines, and the modules that their functions import.
# An edit needs no restart. A pipeline that you remove is disabled, and keeps its position.
#   --set-file 'pipelines.orders\.yaml=orders.yaml'
pipelines: {}
# Or the name of your own ConfigMap with such files.
pipelinesConfigMap: ""

# The ports on which sources listen, such as { hooks: 8080 }. The Service for clients lists them.
ports: {}

# What pipelines read from your Secrets. It needs no further grant.
secrets:
  # For "${env:PG_URL}": { PG_URL: { name: shop-db, key: url } }. A new value needs a restart.
  env: {}
  # For "${file:/secrets/shop-db/url}": [shop-db]. A new value needs no restart.
  files: []

# What else connectors may use. The routers may also write into `dirs`, if you mount a volume there.
grants:
  hosts: [] # such as db:5432
  env: []
  dirs: []

access:
  # A Secret with the routers' folder of `conveyor access init`. Without it, the chart generates tokens and
  # certificates. Argo CD and `helm template` need it, because they would generate new ones each time.
  secret: ""

tokens:
  # required, optional (calls without a token are served, and logged) or disabled.
  mode: required
  # Your own Secret, with the keys "tokens" (the tokens file), "node" and "operator". Without it, the
  # chart draws a token for each role.
  secret: ""
  # Draws a token of the role sidecar, and creates the Secrets NAME-sidecar-access and NAME-source-access
  # for the pods of applications.
  # A change restarts the routers in turn. An image that does not know this role does not start.
  sidecar: false

tls:
  # required or disabled. Without a value, a new release with tokens gets TLS, and an upgrade keeps what it has.
  # With tokens.secret, Argo CD and `helm template` need this value or a Secret with a certificate.
  # A change needs one stop of all routers.
  mode: ""
  # Your own Secret with tls.crt, tls.key and ca.crt. The certificate needs the names
  # *.NAME.NAMESPACE.svc and NAME-clients.NAMESPACE.svc.
  secret: ""

# Pipelines that run on a schedule, each with a volume for its cursors and dead letters. They get
# `secrets`, `env` and `volumes` too.
#   nightly:
#     schedule: "0 3 * * *"
#     timeZone: Europe/Paris   # optional
#     storage: 1Gi             # optional
#     podTemplate: {}          # optional, as below
#     files: { pipeline.yaml: …, price.ts: … }
once: {}

# For the Prometheus Operator. Its Prometheus may ask for labels.
podMonitor:
  enabled: false
  labels: {}
  # Each replaces the tlsConfig of a monitor, for certificates whose names or authority the chart does not know.
  tlsConfig: { routers: {}, sidecars: {} }

# The routers' bounds on bytes follow the memory limit.
resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 2Gi }
# Kubernetes refuses a later change of these two.
storage: 10Gi
storageClass: ""

# A router serves this long after SIGTERM, so that balancers can let go of it. Then it drains.
stopDelaySeconds: 5
drainSeconds: 30

# Further variables, such as { CONVEYOR_LOG_LEVEL: DEBUG }.
env: {}
# Routers name each other as conveyor-1.conveyor, without the namespace, as in kubernetes.yaml.
shortNames: false

# These go into the pods as they are.
affinity: {}
nodeSelector: {}
podAnnotations: {}
serviceAccountName: ""
tolerations: []
volumeMounts: []
volumes: []

# Any other field of the routers' pods. It is merged into the chart's pod, and null removes a field.
#   metadata: { labels: { team: data } }
#   spec:
#     priorityClassName: high
#     containers: [{ name: router, imagePullPolicy: Always }]
podTemplate: {}
