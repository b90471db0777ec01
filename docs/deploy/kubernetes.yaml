# Three routers; any one may be lost. Needs Kubernetes 1.28, and the image of the Dockerfile.
#   kubectl apply -f docs/deploy/kubernetes.yaml
# Clients name all three: http://conveyor-1.conveyor:50051,http://conveyor-2.conveyor:50051,…
apiVersion: v1
kind: Service
metadata:
  name: conveyor
  labels: { app: conveyor }
spec:
  clusterIP: None # a name for each router: conveyor-1.conveyor
  # A router is ready once it has a leader, and routers elect a leader once they find each other.
  # So their names must resolve before they are ready, or no leader is ever found.
  publishNotReadyAddresses: true
  selector: { app: conveyor }
  ports:
    - { name: grpc, port: 50051 }
    - { name: raft, port: 50052 }
    - { name: http, port: 9464 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: conveyor
spec:
  maxUnavailable: 1 # two of three are a majority
  selector: { matchLabels: { app: conveyor } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: conveyor
  labels: { app: conveyor }
spec:
  serviceName: conveyor
  replicas: 3
  ordinals: { start: 1 } # pod conveyor-1 is node 1
  # By default the second pod starts once the first is ready. The first is never ready alone, since
  # one of three routers elects no leader. Updates still go pod by pod.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: conveyor } }
  template:
    metadata:
      labels: { app: conveyor }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60 # above CONVEYOR_DRAIN_TIMEOUT_MS
      securityContext:
        runAsNonRoot: true
        runAsUser: 1993 # "deno" in the image
        runAsGroup: 1993
        fsGroup: 1993
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints: # one router a machine, if there are enough
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: conveyor } }
      containers:
        - name: router
          image: conveyor # where your registry has it
          env:
            - name: CONVEYOR_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: CONVEYOR_PEERS
              value: 1=conveyor-1.conveyor:50052,2=conveyor-2.conveyor:50052,3=conveyor-3.conveyor:50052
            - { name: CONVEYOR_DRAIN_TIMEOUT_MS, value: "30000" }
            - { name: CONVEYOR_LOG_FORMAT, value: json }
          ports:
            - { name: grpc, containerPort: 50051 }
            - { name: raft, containerPort: 50052 }
            - { name: http, containerPort: 9464 }
          # At its start a router first verifies all of its files, for up to ten minutes here.
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: { medium: Memory, sizeLimit: 16Mi } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
