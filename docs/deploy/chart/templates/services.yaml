{{- $name := include "conveyor.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
spec:
  clusterIP: None # a name for each router: {{ $name }}-1.{{ $name }}
  # Routers must find each other to become ready, so their names must resolve before that.
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports:
    - { name: grpc, port: 50051 }
    - { name: raft, port: 50052 }
    - { name: http, port: 9464 }
---
# One address for clients. It leads only to routers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-clients
  labels: { app: {{ $name }} }
spec:
  selector: { app: {{ $name }} }
  ports:
    - { name: grpc, port: 50051 }
    - { name: http, port: 9464 }
    {{- range $key, $port := .Values.ports }}
    - { name: {{ quote $key }}, port: {{ $port }} }
    {{- end }}
