import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DaemonSet } from '../../../apiserver/api/apps/daemon-set.ts';
import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { ReplacementBackoff } from '../../../workloads/controllers/apps/daemon-backoff.ts';
import { homesOf, planOf } from '../../../workloads/controllers/apps/daemon-plan.ts';
import { daemonPod } from '../../../workloads/controllers/apps/daemon-pods.ts';

const setOf = (rollingUpdate: object, spec: object = {}): DaemonSet =>
  ({
    metadata: { name: 'set' },
    spec: { updateStrategy: { type: 'RollingUpdate', rollingUpdate }, template: { metadata: {}, spec } },
  }) as unknown as DaemonSet;

/** The node `t` has a NoSchedule taint. */
const nodeOf = (name: string): Node =>
  ({
    metadata: { name },
    spec: name === 't' ? { taints: [{ key: 'k', effect: 'NoSchedule' }] } : {},
  }) as unknown as Node;

/** A Pod's name is its description: `NODE.REVISION`, then `.unready`, `.failed` or `.deleted`. */
function podOf(name: string, age: number): Pod {
  const [nodeName, hash, ...marks] = name.split('.');
  const conditions = [{ type: 'Ready', status: marks.length === 0 ? 'True' : 'False' }];
  const deleted = marks.includes('deleted') ? { deletionTimestamp: '2026-01-02T00:00:00Z' } : {};
  const creationTimestamp = `2026-01-01T00:00:0${age}Z`;
  return {
    metadata: { name, creationTimestamp, labels: { 'controller-revision-hash': hash }, ...deleted },
    spec: { nodeName },
    status: { phase: marks.includes('failed') ? 'Failed' : 'Running', conditions },
  } as unknown as Pod;
}

test('a DaemonSet keeps one Pod on each node that fits, and updates within its limits', () => {
  const [rolling, surging] = [setOf({ maxUnavailable: 1 }), setOf({ maxUnavailable: 0, maxSurge: 1 })];
  for (const [why, set, pods, expected] of [
    ['missing Pods', rolling, 'a.new', '+b'],
    ['a template with a node name', setOf({}, { nodeName: 'b' }), 'a.new', '+b -a.new'],
    ['the younger duplicate goes', rolling, 'a.new a.new.unready b.new', '-a.new.unready'],
    ['a terminating Pod occupies its node', rolling, 'a.new.deleted b.new', ''],
    ['unless it has ended', rolling, 'a.new.failed.deleted b.new', '+a'],
    ['a failed Pod', rolling, 'a.new.failed b.new', '!a.new.failed'],
    ['one node at a time', rolling, 'a.old b.old', '-a.old'],
    ['an unavailable Pod goes first', rolling, 'a.old b.old.unready', '-b.old.unready'],
    ['a new Pod must be available', rolling, 'a.new.unready b.old', ''],
    ['NoSchedule evicts nothing', rolling, 'a.new b.new t.new', ''],
    ['but an update does', rolling, 'a.new b.new t.old', '-t.old'],
    ['a surge on one node', surging, 'a.old b.old', '+a'],
    ['the surge is used up', surging, 'a.old a.new.unready b.old', ''],
    ['the surge moves on', surging, 'a.old a.new b.old', '+b -a.old'],
    ['an unavailable Pod needs no surge', surging, 'a.old.unready b.old', '+a +b'],
    ['an old Pod without successor waits', surging, 'a.new b.new.unready t.old', ''],
    ['until the others are available', surging, 'a.new b.new t.old', '-t.old'],
  ] as const) {
    const homes = homesOf(set, ['a', 'b', 't'].map(nodeOf), pods.split(' ').map(podOf));
    const { create, remove, ended } = planOf({ set, homes, hash: 'new', ageMs: () => 0 });
    const marked = (mark: string, objects: readonly (Node | Pod)[]): string[] =>
      objects.map(({ metadata }) => `${mark}${metadata.name}`);
    assert.equal([...marked('+', create), ...marked('-', remove), ...marked('!', ended)].join(' '), expected, why);
  }
});

test('a daemon tolerates an unreachable node without a time limit, whatever its template says', () => {
  const toleration = { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute' };
  const set = setOf({}, { tolerations: [{ ...toleration, tolerationSeconds: 5 }] });
  const { tolerations = [] } = daemonPod(set, { node: nodeOf('a'), hash: 'new' }).spec ?? {};
  assert.deepEqual(
    tolerations.filter(({ key }) => key === toleration.key),
    [toleration],
  );
});

test('the pause between replacements of a failing daemon doubles, and is forgotten after half an hour', () => {
  const backoff = new ReplacementBackoff();
  const waits = [0, 400, 1000, 1000, 3000, 3000, 2_000_000, 2_000_000].map((nowMs) => backoff.take('a', nowMs));
  assert.deepEqual(waits, [0, 600, 0, 2000, 0, 4000, 0, 1000]);
});
