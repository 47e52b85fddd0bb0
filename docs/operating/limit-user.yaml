# Gives the user alice a priority level of her own, with the smallest share of the seats and no borrowing.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: { name: throttled }
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: 1
    borrowingLimitPercent: 0
    limitResponse: { type: Reject }
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: { name: throttled }
spec:
  matchingPrecedence: 50
  priorityLevelConfiguration: { name: throttled }
  rules:
    - subjects:
        - { kind: User, user: { name: alice } }
      resourceRules:
        - { verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'], clusterScope: true }
      nonResourceRules:
        - { verbs: ['*'], nonResourceURLs: ['*'] }
