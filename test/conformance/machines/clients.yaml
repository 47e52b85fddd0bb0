# A client on every machine. It appends the time of each successful call of `web` to a file. It also calls itself
# through the Service `beacon`, and records which of its two ports the node's kube-proxy has chosen.
apiVersion: v1
kind: Service
metadata: {name: beacon}
spec:
  clusterIP: 10.96.0.20
  internalTrafficPolicy: Local
  selector: {app: client}
  ports: [{port: 80, targetPort: 8000}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: client}
spec:
  selector:
    matchLabels: {app: client}
  template:
    metadata:
      labels: {app: client}
    spec:
      tolerations: [{operator: Exists}]
      volumes: [{name: out, hostPath: {path: /var/log/client, type: DirectoryOrCreate}}]
      containers:
        - name: client
          image: busybox:1.37
          volumeMounts: [{name: out, mountPath: /out}]
          command:
            - sh
            - -c
            - |
              trap exit TERM
              for port in 8000 8001; do mkdir /$port; echo $port > /$port/index.html; httpd -p $port -h /$port; done
              while sleep PAUSE; do timeout 1 wget -qO- http://10.96.0.20 >> /out/beacon; done &
              while sleep PAUSE; do timeout 1 wget -qO /dev/null http://web && cat /proc/uptime >> /out/calls; done
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: edit}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects: [{kind: ServiceAccount, name: default, namespace: default}]
