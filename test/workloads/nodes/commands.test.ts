import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { Container } from '../../../apiserver/api/core/pod-spec/containers.ts';
import { Commands } from '../../../workloads/nodes/commands.ts';
import { commandOutcome } from '../../../workloads/nodes/container-command.ts';
import { behaviourOf } from '../../../workloads/nodes/simulation.ts';

const FAIL_ONCE = 'if [ -f /data/done ]; then exit 0; fi; touch /data/done; exit 1';
const HOST_PATH = { hostPath: { path: '/srv', type: 'DirectoryOrCreate' } };

/** Runs the first container of a Pod that mounts `source`, and returns its exit code, or `?` if that is a guess. */
function runs(commands: Commands, uid: string, source: object, { restarts = 0, scripts = [FAIL_ONCE] } = {}): string {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const containers = scripts.map((script, i) => ({ name: `c${i}`, command: ['sh', '-c', script], volumeMounts }));
  const pod = { metadata: { uid }, spec: { containers, volumes: [{ name: 'data', ...source }] } } as unknown as Pod;
  const { exitCode, isExact } = commands.outcomeOf(pod, containers[0] as unknown as Container, restarts);
  return isExact ? String(exitCode) : '?';
}

test('an emptyDir keeps its files across restarts, and each run is evaluated once', () => {
  const [commands, source] = [new Commands(), { emptyDir: {} }];
  const codes = [0, 0, 1].map((restarts) => runs(commands, 'a', source, { restarts }));
  assert.deepEqual([...codes, runs(commands, 'b', source)], ['1', '1', '0', '1']);
});

test('a hostPath keeps its files across Pods, until an unknown program runs in it', () => {
  const commands = new Commands();
  assert.equal(runs(commands, 'a', HOST_PATH), '1');
  commands.release('a');
  assert.equal(runs(commands, 'b', HOST_PATH), '0');
  runs(commands, 'c', HOST_PATH, { scripts: ['cleanup'] });
  assert.equal(runs(commands, 'd', HOST_PATH), '?');
});

test('the files of other volumes, and of one that containers share, are unknown', () => {
  assert.equal(runs(new Commands(), 'a', { configMap: { name: 'x' } }), '?');
  assert.equal(runs(new Commands(), 'a', { emptyDir: {} }, { scripts: [FAIL_ONCE, 'serve'] }), '?');
});

test("a command sees the variables that follow from the Pod's own fields", () => {
  const pod = { metadata: { name: 'web', labels: { n: '7' } }, spec: {}, status: {} } as unknown as Pod;
  const env = [
    { name: 'N', valueFrom: { fieldRef: { fieldPath: "metadata.labels['n']" } } },
    { name: 'BOTH', value: '$(N)-$(N)' },
    { name: 'SECRET', valueFrom: { secretKeyRef: { name: 'x', key: 'y' } } },
  ];
  const outputOf = (...command: string[]): string | undefined => commandOutcome(pod, { command, env }).output;
  assert.equal(outputOf('echo', '$(BOTH)', '$$(N)'), '7-7 $(N)\n');
  assert.equal(outputOf('sh', '-c', 'echo $BOTH $(N)'), '7-7 7\n');
  assert.equal(outputOf('sh', '-c', 'echo $SECRET'), undefined);
});

test('a running container stops after its preStop hook', () => {
  const stopMs = (preStop: object, state: object = { running: {} }): number => {
    const spec = { containers: [{ name: 'main', lifecycle: { preStop } }] };
    const status = { containerStatuses: [{ name: 'main', state }] };
    return behaviourOf({ metadata: {}, spec, status } as unknown as Pod).stopMs;
  };
  assert.equal(stopMs({ sleep: { seconds: 5 } }), 5300);
  assert.equal(stopMs({ exec: { command: ['sh', '-c', 'drain; sleep 2'] } }), 2300);
  assert.equal(stopMs({ sleep: { seconds: 5 } }, { waiting: {} }), 300);
});
