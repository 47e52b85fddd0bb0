apiVersion: v1
kind: ServiceAccount
metadata:
  name: database-operator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: database-operator
rules:
  - { apiGroups: [example.com], resources: [databases, databases/status], verbs: [get, list, watch, update] }
  - { apiGroups: [""], resources: [configmaps], verbs: [get, create, delete] }
  - { apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: database-operator
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: database-operator }
subjects:
  - { kind: ServiceAccount, name: database-operator }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: database-operator
spec:
  selector:
    matchLabels: { app: database-operator }
  template:
    metadata:
      labels: { app: database-operator }
    spec:
      serviceAccountName: database-operator
      containers:
        - name: operator
          image: example.com/database-operator
          command: [node, /app/operator.mjs]
