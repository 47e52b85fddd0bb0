import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkContainment, checkDeletionsFinished, ORIGIN } from '../../chaos/checkers/containment.ts';
import {
  type CrdRules,
  checkFieldsKept,
  checkFieldWrites,
  type FieldWrite,
} from '../../chaos/checkers/custom-fields.ts';
import { CRDS, type ObjectChange, ObjectLog, type StoredObject } from '../../chaos/checkers/object-log.ts';
import type { Violations } from '../../chaos/checkers/operation.ts';
import { checkQuotaStatus, checkWithinQuotas, QUOTAS, SERVICES } from '../../chaos/checkers/quotas.ts';
import { RevisionLog } from '../../chaos/checkers/revision-log.ts';
import { checkSingleCalls } from '../../chaos/checkers/webhook-calls.ts';

/** A write of an object, or its removal. */
type Step = readonly [path: string, object?: StoredObject];

/** The first step has revision 2. */
function historyOf(steps: readonly Step[]): readonly ObjectChange[] {
  const log = new RevisionLog();
  for (const [path, object] of steps)
    log.record(log.last + 1, [{ key: `/registry/${path}`, value: JSON.stringify(object), previous: undefined }]);
  return new ObjectLog(log, [CRDS, QUOTAS, SERVICES, 'namespaces', 'secrets', 'pods', 'x.io/widgets']).changes;
}

/** An empty text expects no violation, and any other exactly one that contains it. */
function assertFinds(found: Violations, expected: string): void {
  assert.deepEqual(
    found.map((text) => (expected !== '' && text.includes(expected) ? expected : text)),
    expected === '' ? [] : [expected],
  );
}

const [CRD, NAMESPACE, WIDGET] = [`${CRDS}/widgets.x.io`, 'namespaces/n', 'x.io/widgets/n/w'];
const DELETED = { metadata: { deletionTimestamp: 'then' } };

test('the checks of containment report each planted violation', () => {
  const crd = (origin: string): Step => [CRD, { metadata: { annotations: { [ORIGIN]: origin } } }];
  const namespace: Step = [NAMESPACE, {}];
  const widget: Step = [WIDGET, { spec: { origin: '1' } }];
  const cases: readonly (readonly [readonly Step[], string])[] = [
    [[namespace, crd('1'), widget, [CRD, DELETED], widget, [WIDGET], [CRD], [NAMESPACE]], ''],
    [[namespace, ['secrets/n/s', {}], ['namespaces/m', {}], ['namespaces/m']], ''],
    [[namespace, crd('1'), widget, [CRD]], `revision 5: ${WIDGET} outlives ${CRD}`],
    [[namespace, crd('1'), widget, [NAMESPACE]], `${WIDGET} outlives ${NAMESPACE}`],
    [[namespace, widget], `is created without ${CRD}`],
    [[['secrets/n/s', {}]], `is created without ${NAMESPACE}`],
    [[namespace, [CRD, DELETED], widget], `is created during the deletion of ${CRD}`],
    [[[NAMESPACE, DELETED], crd('1'), widget], `is created during the deletion of ${NAMESPACE}`],
    [[namespace, crd('1'), [CRD], crd('2'), widget], 'a predecessor has admitted it'],
  ];
  for (const [steps, expected] of cases) assertFinds(checkContainment(historyOf(steps)), expected);
  assertFinds(checkDeletionsFinished(historyOf([namespace, [CRD, DELETED], [CRD]])), '');
  assertFinds(checkDeletionsFinished(historyOf([[CRD, DELETED]])), `the deletion of ${CRD} does not finish`);
});

test('a write that erases a field is reported, unless the object is new', () => {
  const whole: Step = [WIDGET, { spec: { a: 1 }, status: { b: 1 } }];
  const cases: readonly (readonly [readonly Step[], string])[] = [
    [[whole, [WIDGET, { spec: { a: 2, c: 1 }, status: { b: 1 } }], [WIDGET], [WIDGET, {}]], ''],
    [[whole, [WIDGET, { spec: {}, status: { b: 1 } }]], 'revision 3: a write erases spec.a of'],
    [[whole, [WIDGET, { spec: { a: 1 } }]], 'erases status.b of'],
  ];
  for (const [steps, expected] of cases) assertFinds(checkFieldsKept(historyOf(steps)), expected);
});

test('a write must follow a version of the CRD from the time of its request', () => {
  const first: CrdRules = { revision: 0, storedAs: 'v1', hasStatusSubresource: true, defaulted: [], minLevel: 0 };
  const level = { part: 'spec', field: 'level', value: 5, isToSubresource: false } as const;
  const write: FieldWrite = { name: 'w', ...level, began: 1, ended: 2, acknowledged: 2 };
  const stored = { apiVersion: 'v1', spec: { level: 5 }, status: { a: 5 } };
  const status = { part: 'status', field: 'a' } as const;
  const noSubresource = { hasStatusSubresource: false };
  const cases: readonly (readonly [Partial<CrdRules>, Partial<FieldWrite>, string])[] = [
    [{}, {}, ''],
    [{}, { value: 6 }, 'is acknowledged but not stored'],
    [{}, { value: 6, acknowledged: undefined }, ''],
    [{ minLevel: 6 }, {}, 'below the minimum'],
    [{ minLevel: 6 }, { acknowledged: undefined }, 'below the minimum'],
    [{ minLevel: 6 }, { began: 0 }, ''],
    [{ storedAs: 'v2' }, {}, 'in a former storage version'],
    [{ defaulted: ['b'] }, {}, 'without a default'],
    [{}, { ...status, isToSubresource: true }, ''],
    [{}, status, 'an endpoint that does not write the status'],
    [noSubresource, { ...status, isToSubresource: true }, 'an endpoint that does not write the status'],
    [{}, { ...status, value: 6 }, ''],
    [{}, { ...status, value: 6, isToSubresource: true }, 'is acknowledged but not stored'],
    [noSubresource, { ...status, value: 6 }, 'is acknowledged but not stored'],
  ];
  for (const [second, change, expected] of cases) {
    const rules = [first, { ...first, revision: 1, ...second }];
    assertFinds(
      checkFieldWrites(historyOf([[WIDGET, stored]]), { writes: [{ ...write, ...change }], rules }),
      expected,
    );
  }
});

test('the checks of quotas report each planted violation', () => {
  const quota = (name: string, limit = '1', used = '0'): Step => [
    `${QUOTAS}/n/q`,
    { spec: { hard: { [name]: limit } }, status: { hard: { [name]: '1' }, used: { [name]: used } } },
  ];
  const SECRETS = 'count/secrets';
  const secret = (path: string): Step => [`secrets/${path}`, {}];
  const service = (type: string): Step => [`${SERVICES}/n/s`, { spec: { type } }];
  const pod: Step = ['pods/n/p', { spec: { containers: [{ resources: { requests: { cpu: '2' } } }] } }];
  const fresh: Step = [`${QUOTAS}/n/q`, { spec: { hard: { [SECRETS]: '1' } } }];
  const [a, b] = [secret('n/a'), secret('n/b')];
  const histories: readonly (readonly [readonly Step[], string])[] = [
    [[quota(SECRETS), a, secret('m/a'), ['secrets/n/a'], b], ''],
    [[a, b, quota(SECRETS), b], ''],
    [[quota(SECRETS), [`${QUOTAS}/n/q`], a, b], ''],
    [[quota(SECRETS), a, b], 'revision 4: secrets/n/b raises count/secrets to 2, and resourcequotas/n/q allows 1'],
    [[a, fresh, b], 'raises count/secrets to 2'],
    [[quota('requests.cpu'), pod], 'raises requests.cpu to 2'],
    [[quota('count/widgets.x.io', '0'), [WIDGET, {}]], 'raises count/widgets.x.io to 1'],
    [[quota('services.loadbalancers', '0'), service('ClusterIP'), service('LoadBalancer')], 'revision 4'],
  ];
  for (const [steps, expected] of histories) assertFinds(checkWithinQuotas(historyOf(steps)), expected);
  const states: readonly (readonly [readonly Step[], string])[] = [
    [[quota(SECRETS, '1', '1'), a, secret('m/a')], ''],
    [[quota('requests.cpu'), [pod[0], { ...pod[1], ...DELETED }]], ''],
    [[quota(SECRETS, '1', '1')], 'reports the usage 1 for count/secrets, not 0'],
    [[quota(SECRETS), a], 'reports the usage 0 for count/secrets, not 1'],
    [[quota(SECRETS, '2')], 'reports the limit 1 for count/secrets, not 2'],
    [[fresh], 'reports the limit undefined'],
  ];
  for (const [steps, expected] of states) assertFinds(checkQuotaStatus(historyOf(steps)), expected);
});

test('a second call of a webhook is reported, unless the object has changed', () => {
  const call = { webhook: 'h', request: '1', oldVersion: '7' };
  const others = [{ webhook: 'g' }, { request: '2' }, { oldVersion: '8' }].map((change) => ({ ...call, ...change }));
  assertFinds(checkSingleCalls([call, ...others]), '');
  assertFinds(checkSingleCalls([call, ...others, call]), 'request 1 calls h for version 7 2 times');
});
