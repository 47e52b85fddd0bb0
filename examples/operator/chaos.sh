#!/bin/sh
# Tests the operator under faults. Arguments go to the operator, and CHAOS_FLAGS to keelson.
cd "$(dirname "$0")" || exit
# shellcheck disable=SC2086 # CHAOS_FLAGS holds several words.
exec keelson chaos run --manifests crd.yaml --replicas 2 $CHAOS_FLAGS \
  --workload 'kubectl apply -f orders.yaml' \
  --workload 'kubectl delete -f orders.yaml' \
  --workload 'kubectl apply -f orders.yaml' \
  --workload 'kubectl patch configmap orders-data -p "data: {rows: many}"' \
  --workload 'kubectl delete secret -l database=orders' \
  -- node operator.mjs "$@"
