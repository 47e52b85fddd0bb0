import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { Coverage } from '../../history/recording/coverage.ts';
import { RECORDING_LIMITS } from '../../history/recording/limits.ts';
import { includes } from '../../history/recording/notes.ts';
import { recordedForm } from '../../history/recording/omissions.ts';

const QUIET = { nowMs: 0, onChange: () => undefined };

test('the periods of a recording are bounded, and cover every moment at which a resource was not seen', () => {
  const step = fc.record({ resource: fc.nat(40), reason: fc.nat(3), isLost: fc.boolean(), restarts: fc.nat(50) });
  const steps = fc.array(step, { minLength: 1500, maxLength: 1500 });
  const property = fc.property(steps, (all) => {
    let coverage = new Coverage([], QUIET);
    const lost = new Set<string>();
    const unseen: [resource: string, timeMs: number][] = [];
    for (const [nowMs, { resource, reason, isLost, restarts }] of all.entries()) {
      const name = `r${resource}.acme.io`;
      if (restarts === 0) {
        coverage = new Coverage(coverage.periods(), { ...QUIET, nowMs });
        lost.clear();
      }
      if (isLost) coverage.lose(name, { fromMs: nowMs, reason: `${reason} ${resource}` });
      else coverage.regain(name, nowMs);
      if (isLost) lost.add(name);
      if (lost.has(name)) unseen.push([name, nowMs]);
      if (!isLost) lost.delete(name);
    }
    const periods = coverage.periods();
    assert.ok(periods.filter(({ toMs }) => toMs !== undefined).length <= RECORDING_LIMITS.periods);
    for (const [name, timeMs] of unseen)
      assert.ok(periods.some((one) => includes(one, name) && one.fromMs <= timeMs && timeMs <= (one.toMs ?? timeMs)));
  });
  fc.assert(property, { numRuns: 3, endOnFailure: true });
});

test('without the values of Secrets, their copies and the releases of Helm are left out too', () => {
  const omissions = { namespaces: [], resources: [], secretValues: true };
  const annotations = {
    'kubectl.kubernetes.io/last-applied-configuration': '{"data":{"a":"word"}}',
    team: 'shop',
    url: 'db://app:hunter2@host',
  };
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'db', annotations },
    data: { a: btoa('hunter2') },
  };
  assert.deepEqual(recordedForm(secret, omissions), {
    ...secret,
    metadata: { name: 'db', annotations: { team: 'shop', 'backup.keelson/values-omitted': 'true' } },
    data: { a: '' },
  });
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'plain' }, data: { release: 'word' } };
  assert.equal(recordedForm(map, omissions), map);
  const release = { ...map, metadata: { name: 'sh.helm.release.v1.web.v1' } };
  assert.deepEqual(recordedForm(release, omissions)?.['data'], { release: '' });
});
