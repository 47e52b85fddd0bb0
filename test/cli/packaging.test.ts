import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { parseGoFlags } from '../../config/member/go-flags.ts';
import { memberOptions } from '../../config/member/options.ts';
import { loadMemberSettings } from '../../config/member/sources.ts';
import { Settings } from '../../config/settings.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';
import { EXIT } from '../../config/usage-error.ts';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';

const read = (name: string): string => readFileSync(`packaging/${name}`, 'utf8');

test('the static pod has flags and probes that a member serves', () => {
  const pod = parse(read('etcd.pod.yaml')) as {
    readonly metadata: { readonly annotations: Record<string, string> };
    readonly spec: {
      readonly containers: readonly [Record<string, unknown> & { readonly command: readonly string[] }];
    };
  };
  const [container] = pod.spec.containers;
  const [program, ...args] = container.command;
  assert.equal(program, 'etcd');
  const { given } = parseGoFlags(MEMBER_SETTINGS, args);
  assert.equal(given.get('initial-cluster'), 'node-1=https://192.0.2.10:2380');
  assert.equal(
    pod.metadata.annotations['kubeadm.kubernetes.io/etcd.advertise-client-urls'],
    given.get('advertise-client-urls'),
  );
  assert.deepEqual(container['resources'], { requests: { cpu: '100m', memory: '100Mi' } });
  const isTls = (name: string): boolean => /(?:file|auth)$/.test(name);
  const plain = new Map(
    [...given].filter(([name]) => !isTls(name)).map(([name, value]) => [name, value.replaceAll('https:', 'http:')]),
  );
  const options = memberOptions(Settings.of('member', plain));
  assert.deepEqual(options.listenMetricsUrls, ['http://127.0.0.1:2381']);
  for (const [probe, path] of [
    ['startupProbe', '/readyz'],
    ['livenessProbe', '/livez'],
    ['readinessProbe', '/readyz'],
  ] as const) {
    const { httpGet } = container[probe] as { readonly httpGet: unknown };
    assert.deepEqual(httpGet, { host: '127.0.0.1', path, port: 2381 });
  }
});

test("the unit's variables and exit codes are the program's", () => {
  const unit = read('etcd.service');
  const variables = [...unit.matchAll(/^Environment=(ETCD_\w+)=(.*)$/gm)].map(([, name = '', value = '']) => [
    name,
    value,
  ]);
  const { settings, notices } = loadMemberSettings(new Map(), Object.fromEntries(variables));
  assert.deepEqual(settings.names(), ['name', 'data-dir']);
  assert.ok(notices.every(({ level }) => level === 'info'));
  for (const text of [unit, read('keelson-server.service')])
    assert.match(text, new RegExp(`^RestartPreventExitStatus=${EXIT.usage} ${EXIT.removed} ${EXIT.corrupt}$`, 'm'));
});

test('the units and the container file name the settings that `keelson up` gives to a process', () => {
  const wanted = Object.entries(PROCESS_SETTINGS).map(([name, value]) => `${name}=${value}`);
  const given = (text: string, line: RegExp): readonly string[] => line.exec(text)?.[1]?.split(' ') ?? [];
  for (const unit of ['etcd.service', 'keelson-server.service'])
    assert.deepEqual(given(read(unit), /^Environment=(UV_.*)$/m), wanted);
  assert.deepEqual(given(read('Containerfile'), /^ENV (UV_.*)$/m), wanted);
});

test('systemd rates every unit 3 or less, although a server may write anywhere', (t) => {
  if (!spawnSync('systemd-analyze', ['--help']).stdout?.includes('--threshold')) return t.skip('needs systemd 250');
  for (const unit of ['etcd.service', 'keelson-server.service', 'keelson-balance.service']) {
    const { status } = spawnSync('systemd-analyze', [
      'security',
      '--offline=true',
      '--threshold=30',
      `packaging/${unit}`,
    ]);
    assert.equal(status, 0, unit);
    assert.match(read(unit), /^OOMScoreAdjust=-999$/m);
    if (!unit.includes('balance'))
      assert.doesNotMatch(read(unit), /^(?:Protect(?:System|Home)|Private(?:Tmp|Users))=/m);
  }
});

test('every unit keeps restarting its program, which detects that systemd started it', () => {
  for (const unit of ['etcd.service', 'keelson-server.service', 'keelson-balance.service'])
    for (const line of ['Type=notify', 'Restart=on-failure', 'StartLimitIntervalSec=0'])
      assert.ok(read(unit).split('\n').includes(line), `${unit} lacks ${line}`);
});
