# Lets the Prometheus Operator scrape all sidecars of a namespace. Only a sidecar has the problems of the stages in its pod.
# Add the labels that your Prometheus asks for, and put the token of a viewer and ca.pem into the Secret "conveyor-viewer".
#   kubectl apply -f docs/deploy/sidecar-monitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: conveyor-sidecars
spec:
  selector: {} # each pod with this port
  podMetricsEndpoints:
    - port: sidecar-http
      # alerts.yaml takes each target of the job "conveyor" for a router.
      relabelings: [{ targetLabel: job, replacement: conveyor-sidecars }]
      scheme: https # without TLS, remove this and tlsConfig
      tlsConfig:
        serverName: conveyor-sidecar
        ca: { secret: { name: conveyor-viewer, key: ca.pem } }
      authorization:
        credentials: { name: conveyor-viewer, key: token }
