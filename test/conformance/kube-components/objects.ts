/** Objects of the scenario, as a person would write them. */

const template = (app: string, image: string, restartPolicy = 'Always'): string =>
  `{metadata: {labels: {app: ${app}}}, spec: {restartPolicy: ${restartPolicy}, containers: [{name: main, image: ${image}}]}}`;

export const WORKLOADS = `
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {clusterIP: None, selector: {app: db}, ports: [{name: pg, port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec: {serviceName: db, replicas: 3, selector: {matchLabels: {app: db}}, template: ${template('db', 'postgres')}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec: {selector: {matchLabels: {app: agent}}, template: ${template('agent', 'agent')}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: once}
spec: {completions: 3, parallelism: 2, template: ${template('once', 'job', 'Never')}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: often}
spec: {schedule: '* * * * *', jobTemplate: {spec: {template: ${template('often', 'job', 'Never')}}}}
`;

export const BUDGET = `
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {minAvailable: 3, selector: {matchLabels: {app: web}}}
`;

/** A bootstrap token, and the permissions with which a kubelet gets its certificates. */
export const JOINING = `
apiVersion: v1
kind: Secret
metadata: {name: bootstrap-token-abcdef, namespace: kube-system}
type: bootstrap.kubernetes.io/token
stringData:
  token-id: abcdef
  token-secret: 0123456789abcdef
  usage-bootstrap-authentication: "true"
  auth-extra-groups: system:bootstrappers:workers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: nodes-join}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: system:node-bootstrapper}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: system:bootstrappers:workers}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: nodes-approved}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: system:certificates.k8s.io:certificatesigningrequests:nodeclient}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: system:bootstrappers:workers}]
`;

/** A Deployment whose Pods mount data that only the API server can provide. */
export const MOUNTING = `
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {colour: red}
---
apiVersion: v1
kind: Secret
metadata: {name: keys}
stringData: {password: x}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: main
        image: web
        volumeMounts: [{name: settings, mountPath: /settings}, {name: keys, mountPath: /keys}, {name: account, mountPath: /account}]
      volumes:
      - {name: settings, configMap: {name: settings}}
      - {name: keys, secret: {secretName: keys}}
      - {name: account, projected: {sources: [{serviceAccountToken: {path: token, audience: vault}}]}}
`;

/** A Deployment whose Pods share a load that is too much for one. */
export const BUSY = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: busy}
spec:
  replicas: 1
  selector: {matchLabels: {app: busy}}
  template:
    metadata: {labels: {app: busy}, annotations: {simulation.keelson/shared-cpu: 800m}}
    spec: {containers: [{name: main, image: busy, resources: {requests: {cpu: 100m}}}]}
`;
