apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: harbour
webhooks:
  - name: berths.harbour.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    clientConfig:
      service: { namespace: {{ .Release.Namespace }}, name: harbour, path: /validate }
    rules:
      - { apiGroups: [harbour.example.com], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [berths] }
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1beta1.metrics.k8s.io
spec:
  group: metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  service: { namespace: {{ .Release.Namespace }}, name: harbour, port: 6443 }
---
apiVersion: harbour.example.com/v1
kind: Berth
metadata:
  name: first
spec:
  tag: {{ .Values.tag | quote }}
