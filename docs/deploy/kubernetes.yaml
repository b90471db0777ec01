# Three routers; any one may be lost. Needs Kubernetes 1.28, and the image of the Dockerfile.
#   conveyor access init
#   kubectl create secret generic conveyor-router-access --from-file=access/routers
#   kubectl apply -f docs/deploy/kubernetes.yaml
# Clients dial https://conveyor-clients:50051, or name routers: https://conveyor-1.conveyor:50051,…
# `deno task manifest` renders this file from the chart.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: conveyor
spec:
  maxUnavailable: 1 # the founders need their majority
  selector: { matchLabels: { app: conveyor } }
---
apiVersion: v1
kind: Service
metadata:
  name: conveyor
  labels: { app: conveyor }
spec:
  clusterIP: None # a name for each router: conveyor-1.conveyor
  # Routers must find each other to become ready, so their names must resolve before that.
  publishNotReadyAddresses: true
  selector: { app: conveyor }
  ports:
    - { name: grpc, port: 50051 }
    - { name: raft, port: 50052 }
    - { name: http, port: 9464 }
---
# One address for clients. It leads only to routers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: conveyor-clients
  labels: { app: conveyor }
spec:
  selector: { app: conveyor }
  ports:
    - { name: grpc, port: 50051 }
    - { name: http, port: 9464 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: conveyor
  labels: { app: conveyor }
spec:
  serviceName: conveyor
  replicas: 3
  ordinals: { start: 1 }
  # By default the second pod starts once the first is ready, but the founders need each other for
  # that. Updates still go pod by pod.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: conveyor } }
  template:
    metadata:
      labels: { app: conveyor }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1993 # "deno" in the image
        runAsGroup: 1993
        fsGroup: 1993
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # The stop delay, the drain, and time to hand dead letters over.
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints: # one router a machine, if there are enough
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: conveyor } }
      containers:
        - name: router
          image: "conveyor"
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: CONVEYOR_MEMORY_LIMIT_BYTES
              valueFrom: { resourceFieldRef: { resource: limits.memory } }
            - name: "CONVEYOR_ACCESS_DIR"
              value: "/access"
            - name: "CONVEYOR_ADVERTISE_ADDR"
              value: "$(POD_NAME).conveyor:50052"
            - name: "CONVEYOR_DISABLE_REMOVED"
              value: "true"
            - name: "CONVEYOR_DRAIN_TIMEOUT_MS"
              value: "30000"
            - name: "CONVEYOR_FOUNDERS"
              value: "conveyor-1.conveyor:50052,conveyor-2.conveyor:50052,conveyor-3.conveyor:50052"
            - name: "CONVEYOR_LOG_FORMAT"
              value: "json"
            - name: "CONVEYOR_REQUIRE_STAGES"
              value: "true"
            - name: "CONVEYOR_STOP_DELAY_MS"
              value: "5000"
            - name: "CONVEYOR_TOKENS"
              value: "required"
          ports:
            - { name: grpc, containerPort: 50051 }
            - { name: raft, containerPort: 50052 }
            - { name: http, containerPort: 9464 }
          # At its start a router first verifies all of its files, for up to ten minutes here.
          startupProbe:
            httpGet: { path: /healthz, port: http, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: http, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 2
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: access, mountPath: /access }
      volumes:
        - { name: tmp, emptyDir: { medium: Memory, sizeLimit: 16Mi } }
        - {
            name: access,
            secret: { secretName: "conveyor-router-access", defaultMode: 0440 },
          }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
