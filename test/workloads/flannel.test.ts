import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import type { DaemonSet } from '../../apiserver/api/apps/daemon-set.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { flannel } from '../../workloads/addons/flannel.ts';
import type { AddonSettings } from '../../workloads/addons/settings.ts';

const DUAL = '10.244.0.0/16,fd00::/56';

/** Returns the container of 0.5.0 with a user's edit, after it has been updated for each Pod network in turn. */
function update(edit: Partial<Container>, ...cidrs: readonly string[]): Container {
  const partOf = (clusterCidr: string) =>
    flannel({ images: {}, clusterCidr } as AddonSettings, { tools: {} as Tools, applied: {} }).parts.at(-1) ??
    assert.fail();
  const draft = structuredClone(partOf('').object) as DaemonSet;
  const container = Object.assign(draft.spec.template.spec.containers?.[0] ?? assert.fail(), edit);
  for (const cidr of cidrs) partOf(cidr).setters['nodeAddress']?.(draft);
  return container;
}

test("Flannel gets its node's address in each family", () => {
  for (const [cidrs, ip, further] of [
    [['10.244.0.0/16'], '10.0.0.1', ''],
    [['fd00::/56', 'fd00::/56'], 'fd01::1', ''],
    [['10.244.0.0/16', DUAL], '10.0.0.1', ''],
    [[DUAL, DUAL], 'fd01::1', ' --public-ipv6=fd01::1'],
  ] as const) {
    const { command = [], args = [], env = [] } = update({}, ...cidrs);
    const name = env.find(({ valueFrom }) => valueFrom?.fieldRef?.fieldPath === 'status.hostIP')?.name;
    const words = [...command, ...args].map((word) =>
      word.replace('/opt/bin/flanneld', 'echo').replace(`$(${name})`, ip),
    );
    assert.equal(
      execFileSync('env', [`${name}=${ip}`, ...words], { encoding: 'utf8' }),
      `--kube-subnet-mgr --ip-masq --iface=${ip} --iface=${further}\n`,
    );
  }
});

test("a user's choice of the interface stays", () => {
  for (const edit of [
    { args: ['--iface=eth1'] },
    { args: ['-public-ip', '10.0.0.1'] },
    { env: [{ name: 'FLANNELD_IFACE_REGEX' }] },
    { command: ['/own'] },
  ])
    assert.deepEqual(update(edit, DUAL), update(edit));
});
