# Pods that serve the transform "model", beside the chart's release "conveyor". Needs Kubernetes 1.29.
# The release needs the value `tokens.sidecar: true`, which creates the Secret "conveyor-sidecar-access".
# If the release has no TLS, give the sidecar CONVEYOR_TLS=disabled, and its probes the scheme HTTP.
# Set both images, and use the pods in a pipeline: { id: ask, transform: model, parallelism: auto }
#   kubectl apply -f docs/deploy/sidecar-deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: model
  labels: { app: model }
spec:
  # An old pod stops only after the routers have had a heartbeat of the new one.
  minReadySeconds: 5
  strategy: { rollingUpdate: { maxUnavailable: 0 } }
  selector: { matchLabels: { app: model } }
  template:
    metadata:
      labels: { app: model }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # For your program's stop, and then for the sidecar's drain.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true # your image needs a USER with a number
        seccompProfile: { type: RuntimeDefault }
      containers:
        # Your service. It listens on 127.0.0.1:50061, so callers must pass the sidecar, which checks tokens.
        # On SIGTERM it must finish its open calls, and exit. Otherwise another pod repeats those calls.
        - name: model
          image: model
          startupProbe: # from inside, because kubelet cannot reach 127.0.0.1
            exec:
              command:
                - python
                - -c
                - import socket; socket.create_connection(("127.0.0.1", 50061))
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
      initContainers:
        - name: sidecar
          restartPolicy: Always # it starts before your program, and stops after it
          image: conveyor
          args: [conveyor, sidecar]
          env:
            - { name: LOCAL_SERVICES, value: "model=transform@127.0.0.1:50061" }
            - { name: CLUSTER_ENDPOINT, value: "conveyor-clients:50051" }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - name: CONVEYOR_MEMORY_LIMIT_BYTES
              valueFrom: { resourceFieldRef: { resource: limits.memory } }
            - name: CONVEYOR_PRODUCER_WAIT_MS
              value: "0" # at the sidecar's SIGTERM, your program has ended
            - name: CONVEYOR_HTTP_ADDR
              value: "0.0.0.0:9464" # with IPv6: "[::]:9464"
            - { name: CONVEYOR_ACCESS_DIR, value: /access }
            - { name: CONVEYOR_LOG_FORMAT, value: json }
          ports:
            - { name: sidecar, containerPort: 9091 }
            - { name: sidecar-http, containerPort: 9464 }
          startupProbe:
            httpGet: { path: /healthz, port: 9464, scheme: HTTPS }
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: 9464, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: 9464, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: access, mountPath: /access }]
      volumes:
        - { name: access, secret: { secretName: conveyor-sidecar-access } }
