apiVersion: apps/v1
kind: Deployment
metadata:
  name: harbour
spec:
  selector:
    matchLabels: { app: harbour }
  template:
    metadata:
      labels: { app: harbour }
    spec:
      containers:
        - name: server
          image: example.com/harbour:{{ .Values.tag }}
          readinessProbe:
            httpGet: { path: /readyz, port: 8080 }
            initialDelaySeconds: 1
          volumeMounts:
            - { name: tls, mountPath: /tls }
      volumes:
        - name: tls
          secret: { secretName: harbour-tls }
---
apiVersion: v1
kind: Service
metadata:
  name: harbour
spec:
  type: LoadBalancer
  selector: { app: harbour }
  ports:
    - { name: webhook, port: 443 }
    - { name: api, port: 6443 }
