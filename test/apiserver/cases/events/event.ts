import type { CaseTable } from '../case.ts';

const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';
const MOMENT = '2020-01-02T03:04:05.000006Z';
const pod = { kind: 'Pod', namespace: 'default', name: 'web' };
const reporter = { eventTime: MOMENT, reportingInstance: 'one', action: 'Start', reason: 'Started', type: 'Normal' };

export const coreEventCases: CaseTable = {
  group: 'core',
  kind: 'Event',
  path: '/api/v1/namespaces/default/events',
  base: { apiVersion: 'v1', kind: 'Event', metadata: { name: 'case-event' }, involvedObject: pod, count: 3 },
  create: [
    { ...reporter, reportingComponent: 'example.com/agent' },
    { eventTime: MOMENT },
    { 'metadata.name': 'Any:Name' },
    { 'metadata.finalizers': ['plain'] },
    { 'involvedObject.namespace': 'other' },
  ],
  update: [{ reason: 'Other' }],
  requests: [{ method: 'GET', path: '/{name}', accept: TABLE }],
};

export const eventCases: CaseTable = {
  group: 'events.k8s.io',
  kind: 'Event',
  path: '/apis/events.k8s.io/v1/namespaces/default/events',
  base: {
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    metadata: { name: 'case-new-event' },
    regarding: pod,
    reportingController: 'example.com/agent',
    ...reporter,
  },
  create: [
    { series: { count: 2, lastObservedTime: MOMENT }, related: pod, note: 'text' },
    { 'metadata.name': 'Any:Name' },
    { 'metadata.generateName': 'Any:' },
    { reportingController: undefined },
    { eventTime: undefined },
    { deprecatedCount: 1 },
  ],
  update: [{ note: 'other' }, { 'regarding.name': 'other' }, { series: { count: 1 } }],
  requests: [{ method: 'GET', path: '?fieldSelector=source=a' }],
};
