/** The controllers of docs/reference/controllers.md, and how the untidy scenarios reach them. */

/** An object that each controller maintains, in normalized form. One must exist when a scenario is disturbed. */
export const COVERED: Readonly<Record<string, RegExp>> = {
  'certificatesigningrequest-approving': /"AutoApproved"/,
  'certificatesigningrequest-signing': /"certificate":"CERTIFICATE"/,
  'clusterrole-aggregation': /"aggregationRule".*"verbs"/,
  cronjob: /"controller":true,"kind":"CronJob"/,
  daemonset: /"controller":true,"kind":"DaemonSet"/,
  deployment: /"controller":true,"kind":"Deployment"/,
  disruption: /"DisruptionAllowed"/,
  endpoints: /"endpoint-controller"/,
  endpointslice: /"endpointslice-controller.k8s.io"/,
  'endpointslice-mirroring': /"endpointslicemirroring-controller.k8s.io"/,
  'ephemeral-volume': /"kind":"PersistentVolumeClaim".*"controller":true,"kind":"Pod"/,
  'garbage-collector': /"ownerReferences"/,
  'horizontal-pod-autoscaler': /"AbleToScale"/,
  job: /"controller":true,"kind":"Job"/,
  'node-lifecycle': /"kind":"Node".*"spec":\{\}/,
  'persistentvolume-attach-detach': /"volumesAttached"/,
  'persistentvolume-binder': /"phase":"Bound"/,
  'persistentvolume-protection': /pv-protection/,
  'persistentvolumeclaim-protection': /pvc-protection/,
  'pod-garbage-collector': /"kind":"Pod".*"nodeName"/,
  replicaset: /"controller":true,"kind":"ReplicaSet"/,
  replicationcontroller: /"controller":true,"kind":"ReplicationController"/,
  resourceclaim: /"reservedFor"/,
  resourcequota: /"used"/,
  'root-ca-certificate-publisher': /"backup".*"kube-root-ca.crt"/,
  'service-cidr': /service-cidr-finalizer/,
  serviceaccount: /"kind":"ServiceAccount".*"backup"/,
  'serviceaccount-token': /"token":"TOKEN"/,
  statefulset: /"controller":true,"kind":"StatefulSet"/,
  'validatingadmissionpolicy-status': /"typeChecking"/,
  'volumeattributesclass-protection': /vac-protection/,
};

const TOO_NEW = 'kube-controller-manager 1.34 does not run it by default';
const BY_TIME = 'it deletes an object by a time in that object, and reads no other';

/** The reason why a controller has no such scenarios. */
export const NOT_COVERED: Readonly<Record<string, string>> = {
  'bootstrap-signer': 'it computes one ConfigMap, which all scenarios would share, and reads no owner, UID or status',
  'certificatesigningrequest-cleaner': BY_TIME,
  'device-taint-eviction': TOO_NEW,
  'kube-apiserver-serving-clustertrustbundle-publisher': TOO_NEW,
  namespace: 'it acts only on a deletionTimestamp, which no restore can set, and deletes objects whatever their owner',
  'node-ipam': "a node's range depends on the order in which all scenarios create their nodes",
  'persistentvolume-expander': 'for a CSI volume it only records an event, and events are not compared',
  'podcertificaterequest-cleaner': TOO_NEW,
  'storage-version-migrator': TOO_NEW,
  'taint-eviction': 'it finds Pods by the name of their node and reads no owner; node-histories.ts restarts it',
  'token-cleaner': BY_TIME,
  'ttl-after-finished': BY_TIME,
};
