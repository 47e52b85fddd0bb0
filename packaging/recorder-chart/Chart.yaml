apiVersion: v2
name: keelson-recorder
description: Records every change of the Kubernetes cluster in which it runs
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.30.0-0"
keywords: [backup, history]
