# A pod that pushes records as the source "numbers", beside the chart's release "conveyor". Needs Kubernetes 1.29.
# The release needs the value `tokens.sidecar: true`, which creates the two Secrets at the end.
# If the release has no TLS, give the sidecar CONVEYOR_TLS=disabled, and its probes the scheme HTTP.
# Set both images, and begin a pipeline with: { id: read, source: numbers }
#   kubectl apply -f docs/deploy/sidecar-job.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: numbers
  labels: { app: numbers }
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: { app: numbers }
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      # For your program's stop, and then for the sidecar's drain.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true # your image needs a USER with a number
        seccompProfile: { type: RuntimeDefault }
      containers:
        # Your producer. It must wait for its acknowledgements before it exits, as `push` does.
        - name: producer
          image: conveyor
          args:
            - sh
            - -c
            - seq --format '{"n":%g}' 200 | conveyor push numbers
          env:
            - { name: CONVEYOR_ROUTER, value: "127.0.0.1:9091" }
            - {
                name: CONVEYOR_ACCESS_DIR,
                value: /access,
              } # "token" and "ca.pem"
          volumeMounts: [{ name: source, mountPath: /access }]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
      initContainers:
        - name: sidecar
          restartPolicy: Always # it starts before your program, and stops after it
          image: conveyor
          args: [conveyor, sidecar]
          env:
            - { name: LOCAL_SERVICES, value: "numbers=source" }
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
          startupProbe: # your program starts once the sidecar takes records
            httpGet: { path: /readyz, port: 9464, scheme: HTTPS }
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
        - { name: source, secret: { secretName: conveyor-source-access } }
