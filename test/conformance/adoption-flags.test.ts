// Compares adoption's table with the real programs, and probes real etcds.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { accepts, rowOf } from '../../config/setting.ts';
import { SETTINGS, type SettingName, Settings } from '../../config/settings.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { using } from '../../server/host/wait.ts';
import { Findings } from '../../server/kubeadm/findings.ts';
import { ruleOf } from '../../server/kubeadm/flag-table.ts';
import { COMPONENTS, type Component } from '../../server/kubeadm/manifests.ts';
import { probeEtcdLimits } from '../../server/master/adopt/etcd-limits.ts';
import { upstreamDefaults } from '../../server/master/adopt/kubeadm.ts';
import { client, clientAt, temporaryFolder } from '../kit/cluster.ts';
import { startRealEtcd } from '../kit/etcd.ts';
import { parseHelpFlags, readHelp } from '../kit/help-text.ts';

const programsOf = (component: Component): readonly string[] =>
  component === 'etcd'
    ? [client('ETCD'), clientAt('etcd-new/usr/bin/etcd')]
    : [
        process.env[`KEELSON_TEST_${component.toUpperCase().replaceAll('-', '_')}`] ??
          clientAt(`conda/bin/${component}`),
      ];

/** Carried flags whose defaults are not compared. */
const OWN_DEFAULTS = [
  // The help does not show the effective defaults of these.
  ...['max-concurrent-streams', 'enable-grpc-gateway', 'bcrypt-cost', 'auth-token-ttl', 'audit-log-maxsize'],
  ...['node-cidr-mask-size-ipv4', 'node-cidr-mask-size-ipv6'],
  // A member notices a dead client sooner.
  'grpc-keepalive-interval',
  // A member rejects the requests of web pages.
  ...['cors', 'host-whitelist'],
  // An adoption always sets it, or there is no Pod network.
  'allocate-node-cidrs',
];

/** The help leaves out these defaults. */
const ZERO: Readonly<Record<string, string>> = { switch: 'false', integer: '0', duration: '0s' };

for (const component of COMPONENTS)
  test(`every flag of ${component} has a fate, and a carried one keeps its default`, () => {
    const flags = programsOf(component)
      .flatMap((program) => [...parseHelpFlags(readHelp(program)).values()])
      .map((flag) => ({
        ...flag,
        name: (component === 'etcd' && rowOf(MEMBER_SETTINGS, flag.name)?.renamed) || flag.name,
      }));
    assert.ok(flags.length > 40);
    assert.deepEqual(
      flags.filter(({ name }) => ruleOf(component, name) === undefined).map(({ name }) => name),
      [],
    );
    const image = execFileSync(programsOf('kube-apiserver').join(), ['--version'], { encoding: 'utf8' }).replace(
      ' ',
      ':',
    );
    const defaults = Settings.of('master', upstreamDefaults({ image, flags: new Map([['audit-log-path', '-']]) }));
    const differing = flags
      .filter(({ name }) => ruleOf(component, name)?.fate === 'carried')
      .flatMap((flag) => {
        const name = flag.name as SettingName;
        assert.ok(accepts('master', SETTINGS[name]), name);
        const theirs = flag.default ?? (SETTINGS[name].default && ZERO[SETTINGS[name].type]);
        if (!theirs || OWN_DEFAULTS.includes(name)) return [];
        if (Settings.of('master', { [name]: theirs }).textOf(name) === defaults.textOf(name)) return [];
        return `${name}: ${theirs}, not ${defaults.textOf(name)}`;
      });
    assert.deepEqual(differing, []);
  });

const RAISED = { 'max-request-bytes': '8388608', 'max-txn-ops': '1000', 'quota-backend-bytes': '8589934592' };

for (const [what, flags, given, settings, names] of [
  ['its defaults', {}, {}, {}, []],
  ['raised limits', RAISED, {}, RAISED, []],
  ['no quota', { 'quota-backend-bytes': '-1' }, {}, { 'quota-backend-bytes': '-1' }, []],
  ['a limit beyond the probe', { 'max-txn-ops': '20000' }, {}, {}, ['etcd/--max-txn-ops']],
  ['a limit that the user gives', { 'max-txn-ops': '20000' }, { 'max-txn-ops': '20000' }, {}, []],
] as const)
  test(`the probe of an etcd with ${what} writes nothing`, async (t) => {
    const folder = await temporaryFolder();
    const args = Object.entries(flags).map(([name, text]) => `--${name}=${text}`);
    const etcd = await startRealEtcd(folder.path, 1, { args });
    t.after(() => etcd.stop().then(folder.remove));
    const access = { endpoints: etcd.clientUrls };
    const readIndex = async (): Promise<number> =>
      (await using(connectKvClient(access), (kv) => kv.status())).raftIndex;
    const [before, findings] = [await readIndex(), new Findings()];
    assert.deepEqual(
      await probeEtcdLimits(access, { given: Settings.of('master', given), settings: {}, findings }),
      settings,
    );
    assert.deepEqual(
      findings.blockers.map(({ name }) => name),
      names,
    );
    assert.equal(await readIndex(), before);
  });
