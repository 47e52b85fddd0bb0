# A web server that stays reachable during its rollouts, and when one machine fails.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  # A new Pod counts only when the nodes have had time to learn of it.
  minReadySeconds: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      # The Pods prefer workers, but also run on masters, so that a cluster of any size can take them.
      tolerations:
        - {key: node-role.kubernetes.io/control-plane, operator: Exists}
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions:
                  - {key: node-role.kubernetes.io/control-plane, operator: DoesNotExist}
      # The Pods of each version are spread over the nodes that are up.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: web}
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: web
          image: busybox:1.37
          command:
            - sh
            - -c
            - echo "Hello from $HOSTNAME" > /tmp/index.html; trap exit TERM; httpd -f -p 8080 -h /tmp & wait
          # A Pod gets requests only while it answers.
          readinessProbe:
            httpGet: {port: 8080}
            periodSeconds: 2
          # A deleted Pod keeps serving until all nodes have stopped sending it requests.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  type: NodePort
  selector: {app: web}
  ports:
    - {port: 80, targetPort: 8080, nodePort: 30080}
---
# A drain evicts a Pod only while the others are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: web}
