# On a real node, this Job would create the Secret harbour-tls and write the webhook's caBundle.
apiVersion: batch/v1
kind: Job
metadata:
  name: harbour-certificate
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - { name: create, image: example.com/certificate, args: [--secret=harbour-tls] }
