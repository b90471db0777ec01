apiVersion: v2
name: conveyor
description: A cluster of Conveyor routers, with its pipelines
version: 0.4.0
kubeVersion: ">=1.28.0-0"
