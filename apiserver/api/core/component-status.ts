import type { Component } from '../../registry/definition.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';

export const componentCondition = shape(
  'io.k8s.api.core.v1.ComponentCondition',
  'Health of a control plane component.',
  {
    type: text(1, 'Type of the condition. Always Healthy.', { required: true }),
    status: text(2, 'Status of the condition: True, False or Unknown.', { required: true }),
    message: text(3, "Message from the component's health check."),
    error: text(4, "Error from the component's health check, if any."),
  },
);
export type ComponentCondition = Infer<typeof componentCondition>;

export const componentStatus = kind(
  'io.k8s.api.core.v1.ComponentStatus',
  { group: '', version: 'v1', kind: 'ComponentStatus' },
  'ComponentStatus reports the health of a control plane component. Deprecated since Kubernetes 1.19.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    conditions: list(2, componentCondition, 'Health conditions of the component.', {
      listType: 'map',
      listMapKeys: ['type'],
      merge: 'type',
    }),
  },
);
export type ComponentStatus = Infer<typeof componentStatus>;

/**
 * ComponentStatus: the health of the control plane components that this server knows. Source: Kubernetes core/v1,
 * registry/core/componentstatus.
 */
export const componentStatuses = defineKind(componentStatus, {
  plural: 'componentstatuses',
  singular: 'componentstatus',
  shortNames: ['cs'],
  scope: 'Cluster',
  definition: {
    verbs: ['get', 'list'],
    stored: false,
    deprecationWarning: 'v1 ComponentStatus is deprecated in v1.19+',
    compute: (components) => components.map((component) => statusOf(component)),
  },
  columns: [
    nameColumn,
    column('Status', 'Health of the component: Healthy or Unhealthy.', (component) => {
      const status = healthOf(component)?.status;
      return status === 'True' ? 'Healthy' : status === 'False' ? 'Unhealthy' : 'Unknown';
    }),
    column('Message', "Message from the component's health check.", (component) => healthOf(component)?.message ?? ''),
    column(
      'Error',
      "Error from the component's health check, if any.",
      (component) => healthOf(component)?.error ?? '',
    ),
  ],
});

function healthOf({ conditions = [] }: ComponentStatus): ComponentCondition | undefined {
  return conditions.find(({ type }) => type === 'Healthy');
}

function statusOf({ name, problem }: Component): KubeObject {
  const status = problem === undefined ? 'True' : 'False';
  const conditions = [{ type: 'Healthy', status, message: problem ?? 'ok' }];
  return { apiVersion: 'v1', kind: 'ComponentStatus', metadata: { name }, conditions };
}
