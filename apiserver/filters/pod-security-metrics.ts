import type { Registry as MetricsRegistry } from 'prom-client';
import type { AdmissionRequest } from '../admission/plugin.ts';
import type { PodSecurityCounters } from '../admission/timers.ts';
import { MetricRows, SERVER } from './metric-rows.ts';

/** Registers the counters of Pod Security admission. Source: pod-security-admission/metrics. */
export function podSecurityCounters(registry: MetricsRegistry): PodSecurityCounters {
  const rows = new MetricRows(registry);
  const ofRequest = ['request_operation', 'resource', 'subresource'] as const;
  const evaluations = rows.counter({
    name: 'pod_security_evaluations_total',
    help: 'Pods and templates that were checked against a Pod Security Standard.',
    labelNames: ['decision', 'mode', 'policy_level', 'policy_version', ...ofRequest],
  });
  const exemptions = rows.counter({
    name: 'pod_security_exemptions_total',
    help: 'Pods and templates that were exempt from Pod Security admission.',
    labelNames: ofRequest,
  });
  const errors = rows.counter({
    name: 'pod_security_errors_total',
    help: 'Checks in a namespace whose Pod Security labels are invalid.',
    labelNames: ['fatal', ...ofRequest],
  });
  // An alert on the first exemption needs the zero before it.
  for (const operation of ['create', 'update'])
    for (const resource of ['pod', 'controller'])
      exemptions(SERVER, { request_operation: operation, resource, subresource: '' }).add(0);
  return {
    evaluated: (request, { decision, mode, level, version }) =>
      evaluations(SERVER, { decision, mode, policy_level: level, policy_version: version, ...labelsOf(request) }).add(),
    exempted: (request) => exemptions(SERVER, labelsOf(request)).add(),
    misconfigured: (request) => errors(SERVER, { fatal: 'false', ...labelsOf(request) }).add(),
  };
}

const labelsOf = ({ operation, definition, subresource }: AdmissionRequest) => ({
  request_operation: operation.toLowerCase(),
  resource: definition.plural === 'pods' ? 'pod' : 'controller',
  subresource,
});
