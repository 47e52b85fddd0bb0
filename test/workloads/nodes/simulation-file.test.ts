import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSimulationFile } from '../../../workloads/nodes/simulation-file.ts';

const read = (text: string) => readSimulationFile(Buffer.from(text));
const ANY = { image: undefined, namespace: undefined, labels: {}, settings: {} };

test('text is read as it was written, and switches and numbers by their value', () => {
  for (const [text, rule] of [
    ['- labels: { version: 1.10, on: yes }', { labels: { version: '1.10', on: 'yes' } }],
    ['- { namespace: no, image: 007, logs: off }', { namespace: 'no', image: '007', settings: { logs: 'off' } }],
    ['- { ready: no, ready.a: [off, True] }', { settings: { ready: 'false', 'ready.a': 'false,true' } }],
    ['- exit-code: [010, 0x10, 1.0]', { settings: { 'exit-code': '10,16,1' } }],
    ['%YAML 1.2\n---\n- run-seconds: .inf', { settings: { 'run-seconds': 'Infinity' } }],
    ['- &a { cpu: 1, memory: 2 }\n- { cpu: 3, <<: *a }', { settings: { cpu: '3', memory: '2' } }],
  ] as const)
    assert.deepEqual(read(text).at(-1), { ...ANY, ...rule }, text);
  for (const text of ['', '# none', '---\n', '[]']) assert.deepEqual(read(text), []);
});

test('nothing in the file is dropped silently', () => {
  assert.equal(read('- cpu: 1\n- { cpu: 1, cpu: 2 }'), 'line 2: rule 2: cpu is repeated');
  assert.equal(read('- cpu: 1\n---\n- cpu: 2'), 'line 3: the file has more than one document');
});
