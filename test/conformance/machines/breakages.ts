import assert from 'node:assert/strict';
import type { CauseKind } from '../../../server/check/causes.ts';
import type { Report, StepName } from '../../../server/check/model.ts';
import { variants } from '../../kit/variants.ts';
import { eventually } from '../../kit/wait.ts';
import { WAIT } from './application.ts';
import type { FirstCluster } from './first-cluster.ts';
import type { SystemdMachine } from './machine.ts';
import type { Machines } from './rack.ts';

const NODES = ['m1', 'm2', 'n1'] as const;
const CHECK = `sudo keelson check --nodes ${NODES}`;

/** The commands that break a machine and repair it. */
interface Fault {
  readonly apply: string;
  readonly repair: string;
  /** Commands for a master, which succeed once a delayed effect has begun or ended. They never use `keelson check`. */
  readonly isApplied?: string;
  readonly isRepaired?: string;
}

/** A fault of the `cluster` is applied on a master, and fails its step on all nodes. */
type Breakage = readonly [place: (typeof NODES)[number] | 'cluster', Fault, StepName, CauseKind];

const rule = (text: string, table = 'filter'): Fault => ({
  apply: `sudo iptables -w -t ${table} -I ${text}`,
  repair: `sudo iptables -w -t ${table} -D ${text}`,
});
const stopped = (unit: string): Fault => ({
  apply: `sudo systemctl stop ${unit}`,
  repair: `sudo systemctl start ${unit}`,
});
const plugin = (config: object): Fault => ({
  apply: `echo '${JSON.stringify({ cniVersion: '1.0.0', name: 'new', plugins: [config] })}' | sudo tee /etc/cni/net.d/00.conflist`,
  repair: 'sudo rm /etc/cni/net.d/00.conflist',
});
const unready = (node: string, status: 'False' | 'Unknown'): Pick<Fault, 'isApplied' | 'isRepaired'> => ({
  isApplied: `kubectl wait node/${node} --for=condition=Ready=${status} --timeout=1m`,
  isRepaired: `kubectl wait node/${node} --for=condition=Ready --timeout=1m
    kubectl wait pods --all-namespaces --field-selector spec.nodeName=${node} --for=condition=Ready --timeout=1m`,
});

const NO_CNI_CONFIG = {
  apply: "mkdir aside; sudo sh -c 'mv /etc/cni/net.d/* aside'",
  repair: 'sudo cp aside/* /etc/cni/net.d; sudo rm -r aside',
};
const NO_REGISTRY = rule('OUTPUT -p tcp --dport 5000 -j REJECT');
const NO_SANDBOX = {
  ...NO_REGISTRY,
  apply: `${NO_REGISTRY.apply}; sudo ctr -n k8s.io image ls -q | grep /pause | xargs sudo ctr -n k8s.io image rm`,
};
const HALF_OF_THE_CALLS = rule(
  'PREROUTING -d 10.96.0.0/16 -p tcp --dport 8080 -m statistic --mode nth --every 2 --packet 0 -j ACCEPT',
  'nat',
);

const NEW_RANGE = {
  type: 'bridge',
  bridge: 'cni0',
  isGateway: true,
  ipam: { type: 'host-local', subnet: '10.244.250.0/24' },
};

const TRY_POD = 'kubectl run trial --image busybox --dry-run=server';
const WEBHOOK = {
  apply: `kubectl create -f - <<END
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: gone}
webhooks:
- name: gone.policy.example
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: default, name: gone}}
  rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
END`,
  repair: 'kubectl delete validatingwebhookconfiguration gone',
  isApplied: `${TRY_POD} 2>&1 | grep gone.policy.example`,
  isRepaired: TRY_POD,
};

const scaleDns = (replicas: number): string =>
  `kubectl scale --namespace kube-system deployment/coredns --replicas ${replicas}`;
const NO_DNS = {
  apply: scaleDns(0),
  repair: scaleDns(2),
  isApplied: 'pods=$(kubectl get pods --namespace kube-system --selector k8s-app=kube-dns -o name); test -z "$pods"',
};

/** One check must name all breakages of a round. The first round leaves a bridge and the image on each machine. */
const ROUNDS: readonly (readonly Breakage[])[] = [
  [
    ['m1', NO_REGISTRY, 'pull', 'registry-down'],
    ['m1', HALF_OF_THE_CALLS, 'service', 'kube-proxy'],
    ['m2', rule('INPUT -p tcp --dport 10250 -j REJECT'), 'logs', 'kubelet-port'],
    ['m2', rule('FORWARD -p tcp --dport 6443 -j REJECT'), 'api', 'api-blocked'],
    ['m2', rule('PREROUTING -i cni0 -p udp --dport 53 -j DROP', 'mangle'), 'dns', 'dns-server'],
    ['n1', rule('FORWARD -p tcp --sport 8080 -m length --length 1400: -j DROP'), 'packets', 'mtu'],
  ],
  [['cluster', WEBHOOK, 'create', 'webhook']],
  [
    ['m1', plugin({ type: 'absent' }), 'start', 'cni-program'],
    ['m2', plugin(NEW_RANGE), 'start', 'stale-bridge'],
    ['n1', NO_SANDBOX, 'start', 'sandbox-image'],
  ],
  [
    ['cluster', NO_DNS, 'dns', 'dns-down'],
    ['n1', rule('FORWARD -j DROP'), 'network', 'forwarding'],
  ],
  [
    ['m1', { ...NO_CNI_CONFIG, ...unready('m1', 'False') }, 'nodes', 'cni-config'],
    ['m2', { ...stopped('containerd'), ...unready('m2', 'False') }, 'nodes', 'runtime-down'],
    ['n1', { ...stopped('kubelet'), ...unready('n1', 'Unknown') }, 'nodes', 'kubelet-down'],
  ],
];

/** Adds the test of `keelson check`. The rounds that keep Pods, add-ons or nodes from starting run only before a release. */
export function testBreakages({ machines, m1, onCluster }: FirstCluster): void {
  onCluster(
    'one keelson check names the causes of each round of breakages, and passes after the repairs',
    async (t) => {
      await awaitDns(m1);
      for (const round of variants(ROUNDS, 2)) {
        const { code, stdout, stderr } = await whileBroken(machines, round, () => m1.attempt(`${CHECK} -o json`));
        // A wrong diagnosis leaves a working cluster, so it fails only its own test.
        await t.test(round.map(([, , , kind]) => kind).join(', '), () => {
          assert.equal(code, 1, stdout + stderr);
          assertCauses(JSON.parse(stdout), round);
        });
      }
      await awaitDns(m1);
      await t.test('after the repairs', async () => assert.match(await m1.type(CHECK), /^The check passed\.$/m));
      await m1.type('kubectl wait --for=delete --timeout=5m namespaces --selector check.keelson/run');
    },
  );
}

/** Runs `work` once all faults of a round are in effect, and returns when all repairs are. */
async function whileBroken<T>(machines: Machines, round: readonly Breakage[], work: () => Promise<T>): Promise<T> {
  const master = machines.get('m1');
  async function change(action: 'apply' | 'repair', condition: 'isApplied' | 'isRepaired'): Promise<void> {
    for (const [place, fault] of round) await (place === 'cluster' ? master : machines.get(place)).type(fault[action]);
    for (const [, { [condition]: command }, , kind] of round)
      if (command !== undefined)
        await eventually(`the effect of ${action} for ${kind}`, () => master.type(command), WAIT);
  }
  await change('apply', 'isApplied');
  return work().finally(() => change('repair', 'isRepaired'));
}

/** Asserts that a report blames exactly the broken nodes for exactly their faults. A `consequence` blames nothing. */
function assertCauses({ steps }: Report, round: readonly Breakage[]): void {
  const failures = steps.flatMap(({ step, failed }) => failed.map((failure) => ({ step, ...failure })));
  const named = failures
    .filter(({ kind }) => kind !== 'consequence')
    .map(({ step, kind, nodes }) => `${step} ${kind} ${nodes.toSorted()}`);
  const expected = round.map(([place, , step, kind]) => `${step} ${kind} ${place === 'cluster' ? NODES : place}`);
  assert.deepEqual(
    named.sort(),
    expected.sort(),
    `expected ${expected.join('; ')} in ${JSON.stringify(failures, null, 2)}`,
  );
}

/** Waits until each Pod of CoreDNS resolves a new Service. One that has lost the API reconnects only after a pause. */
async function awaitDns(master: SystemdMachine): Promise<void> {
  await master.type(`kubectl rollout status --namespace kube-system deployment/coredns --timeout=3m
    kubectl create service clusterip marker --tcp 80`);
  const lookUp = `set -- $(kubectl get pods --namespace kube-system --selector k8s-app=kube-dns -o jsonpath={..podIP})
    test $# = 2
    for server; do timeout 2 busybox nslookup -type=a marker.default.svc.cluster.local. $server; done`;
  await eventually('the records of CoreDNS', () => master.type(lookUp), WAIT);
  await master.type('kubectl delete service marker');
}
