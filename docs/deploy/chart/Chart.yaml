apiVersion: v2
name: conveyor
description: A cluster of Conveyor routers, with its pipelines
version: 0.1.3
kubeVersion: ">=1.28.0-0"
