import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RecordedRequest } from '../../fault-injection/types.d.ts';
import { type Finding, overlap } from '../../fault-search/finding.ts';
import type { Fixture } from '../../fault-search/fixture.ts';
import { onLostObject } from '../../fault-search/lost-objects.ts';
import type { JsonObject } from '../../fault-search/state/entry.ts';
import { object } from './entries.ts';

/** Returns the findings of a run in which the program deletes a Service. */
function deleteService(metadata: JsonObject): readonly Finding[] {
  const entry = object('Service', metadata, {});
  const { name, namespace } = entry;
  const request = {
    user: 'replica-1',
    verb: 'delete',
    isWrite: true,
    code: 200,
    resource: 'services',
    namespace,
    name,
  };
  const fixture = {
    activity: { startRevision: 0 },
    faults: { onRequest: (listener: (request: Partial<RecordedRequest>) => void) => listener(request) },
    observer: { snapshot: () => [entry] },
    replicas: [{ name: request.user }],
    settings: { ignore: [] },
  };
  const findings: Finding[] = [];
  onLostObject(fixture as unknown as Fixture, (finding) => findings.push(finding));
  return findings;
}

test('two runs confirm each other if they lose objects whose names differ only in a generated part', () => {
  const lose = (name: string, rest: JsonObject = {}): readonly Finding[] => deleteService({ name, ...rest });
  assert.ok(overlap(lose('web-b2c4d', { generateName: 'web-' }), lose('web-x7z9q', { generateName: 'web-' })));
  assert.ok(overlap(lose('web-b2c4d'), lose('web-b2c4d')));
  assert.ok(!overlap(lose('web-b2c4d'), lose('web-x7z9q')));
});
