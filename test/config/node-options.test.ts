import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiServerSettings } from '../../config/apiserver/options.ts';
import { Settings } from '../../config/settings.ts';
import { findHarm } from '../../server/master/settings/harm.ts';
import { NO_KEYS } from '../../server/master/state/settings/values.ts';
import { DEFAULT_CONTROLLER_SETTINGS } from '../../workloads/controller-settings.ts';
import { DEFAULT_NODE_SETTINGS } from '../../workloads/node-settings.ts';

const read = (flags: string) =>
  apiServerSettings(Settings.of('master', Object.fromEntries(flags.split(' ').map((flag) => flag.split('='))))).nodes;

test('without allocation, the settings of nodes are the defaults of the controllers', () => {
  assert.deepEqual(read('cluster-cidr=10.244.0.0/16 allocate-node-cidrs=false'), DEFAULT_NODE_SETTINGS);
});

test('the defaults of the signer and the autoscaler are those of the controllers', () => {
  assert.deepEqual(apiServerSettings(Settings.of('master')).controllerSettings, DEFAULT_CONTROLLER_SETTINGS);
});

test('invalid settings of nodes are rejected', () => {
  const cases = {
    'cluster-cidr=10.244.0.0': /must be a CIDR/,
    'cluster-cidr=10.244.0.0/16,10.245.0.0/16': /one of each IP family/,
    'cluster-cidr=10.96.0.0/20': /within --service-cluster-ip-range/,
    'cluster-cidr=10.244.0.0/25': /ipv4: must be from 25 to 32/,
    'cluster-cidr=fd00::/32': /ipv6: must be from 32 to 52/,
    'cluster-cidr=10.244.0.0/16,fd00::/56 node-cidr-mask-size=24': /dual stack/,
    'allocate-node-cidrs=true': /needs --cluster-cidr/,
    'node-cidr-mask-size=25': /needs --cluster-cidr/,
    'node-monitor-grace-period=0s': /at least 1s/,
    'cluster-signing-duration=1m': /must be from 10m to/,
    'horizontal-pod-autoscaler-sync-period=0s': /must be from 1s to 24h/,
    'horizontal-pod-autoscaler-tolerance=-1': /at least 0/,
    'addons=flannel': /needs --cluster-cidr/,
    'addons=none,coredns': /must be none, or a list/,
    'addons=kube-proxy allow-privileged=false': /needs --allow-privileged/,
    'addons=coredns service-cluster-ip-range=10.96.0.0/29': /16 addresses/,
    'coredns-image=https://a/b': /must be an image/,
    'node-eviction-rate=-1': /must be a number/,
  };
  for (const [flags, error] of Object.entries(cases)) assert.throws(() => read(flags), error, flags);
});

test("a cluster's Pod network can only grow", () => {
  const cluster = { values: { 'cluster-cidr': '10.244.0.0/16' }, keys: NO_KEYS };
  const isSafe = (cidrs: string) => findHarm(cluster, { 'cluster-cidr': cidrs }) === undefined;
  const safe = ['10.240.0.0/12', '10.244.0.0/16,fd00::/56'];
  assert.deepEqual([...safe, '10.244.0.0/17', '10.245.0.0/16', ''].filter(isSafe), safe);
});
