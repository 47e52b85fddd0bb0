import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { CauseKind } from '../../../server/check/causes.ts';
import { diagnose } from '../../../server/check/diagnose.ts';
import { CHECK_LIMITS } from '../../../server/check/limits.ts';
import type { Observations, Probe, Trial } from '../../../server/check/model.ts';
import { chooseNodes, podProbes } from '../../../server/check/plan.ts';
import { parseResults } from '../../../server/check/scripts.ts';
import { formatReport } from '../../../server/check/text.ts';
import type { NodeState } from '../../../server/nodes/node-state.ts';
import { describeAwaitedPod, findLoggedError } from '../../../setup/readiness.ts';

const nodeOf = (name: string, change: Partial<NodeState> = {}): NodeState => ({
  name,
  health: 'ready',
  detail: '',
  isCordoned: false,
  isSimulated: false,
  isLinux: true,
  taints: [],
  strayAddress: undefined,
  usesVxlan: true,
  ...change,
});
const nodesOf = (count: number) => Array.from({ length: count }, (_, i) => nodeOf(`n${i}`));
const COMMON = (['service', 'dns', 'dns-server', 'api', 'api-server'] as const).map((kind) => ({ kind, address: '' }));

/** Returns the observations of a dual-stack cluster in which the selected calls fail. */
function observe(
  nodes: readonly NodeState[],
  fails = (_from: string, _probe: Probe) => false,
  error = 'no response',
): Observations {
  const residents = { hasKubeProxy: true, showNetwork: true, failing: [] };
  const trials = nodes.map((node): Trial => ({ node, residents, pull: {}, start: { stage: 'running' }, logs: {} }));
  const servers = trials.map((trial) => ({ trial, path: '', ips: ['10.244.0.2', 'fd00::2'] }));
  for (const server of servers)
    server.trial.probes = [...podProbes(server, servers), ...COMMON].map((probe) =>
      fails(server.trial.node.name, probe) ? { ...probe, error } : probe,
    );
  return { nodes, trials, creation: {}, dns: { state: 'up', servers: [] } };
}

const failuresIn = (seen: Observations): string =>
  diagnose(seen)
    .steps.flatMap(({ step, failed }) => failed.map(({ kind, nodes }) => `${step} ${kind} ${nodes}`))
    .join('; ');

const SANDBOX = 'FailedCreatePodSandBox: Failed to create pod sandbox:';
const NETWORK = `${SANDBOX} failed to setup network for sandbox: plugin`;
const PULL = 'ErrImagePull: failed to pull and unpack image "docker.io/library/busybox:1.37": failed to resolve image:';
const REQUEST = 'failed to do request: Head "http://10.0.0.254:5000/v2/library/busybox/manifests/1.37":';

/** Abridged from kubelet 1.34 with containerd 2.1 and Flannel 0.28.9. */
const MESSAGES: readonly (readonly ['nodes' | 'create' | 'pull' | 'start' | 'logs', string, CauseKind])[] = [
  ['pull', `${PULL} ${REQUEST} dial tcp 10.0.0.254:5000: connect: connection refused`, 'registry-down'],
  ['pull', `${PULL} ${REQUEST} proxyconnect tcp: dial tcp 127.0.0.1:9: connect: connection refused`, 'registry-proxy'],
  [
    'start',
    `${SANDBOX} failed to start sandbox: failed to get sandbox image "registry.k8s.io/pause:3.10": failed to pull image`,
    'sandbox-image',
  ],
  [
    'start',
    `${SANDBOX} failed to create containerd task: failed to create shim task: OCI runtime create failed: exit status 127`,
    'runtime-failing',
  ],
  [
    'start',
    `${NETWORK} type="bridge" failed (add): failed to set bridge addr: "cni0" already has an IP address different from 10.244.250.1/24`,
    'stale-bridge',
  ],
  ['pull', `${PULL} docker.io/library/busybox:1.37: not found`, 'image-missing'],
  [
    'start',
    `${NETWORK} type="flannel" failed (add): failed to find plugin "host-local" in path [/opt/cni/bin]`,
    'cni-program',
  ],
  ['start', `${SANDBOX} failed to setup network for sandbox: cni plugin not initialized`, 'cni-config'],
  [
    'start',
    `${SANDBOX} connection error: desc = "transport: Error while dialing: dial unix /run/containerd/containerd.sock: connect: no such file or directory"`,
    'runtime-down',
  ],
  ['nodes', 'container runtime is down', 'runtime-down'],
  ['nodes', 'container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady', 'cni-config'],
  [
    'create',
    'Internal error occurred: failed calling webhook "gone.policy.example": service "gone" not found',
    'webhook',
  ],
  ['logs', 'no log has arrived within 5 s', 'kubelet-port'],
  ['logs', 'dial tcp 10.0.0.11:10250: connect: connection refused', 'kubelet-port'],
];

test('the messages of broken machines lead to their causes', () => {
  for (const [step, error, kind] of MESSAGES) {
    const node = nodeOf('n', step === 'nodes' ? { health: 'failing', detail: error } : {});
    const trials = [{ node, [step]: { stage: 'accepted', error } }];
    assert.equal(
      failuresIn({ nodes: [node], trials, creation: step === 'create' ? { error } : {} }),
      `${step} ${kind} n`,
    );
  }
});

test('any one node is found, whichever direction, family and size of packets it loses', () => {
  for (const nodes of [3, 4, 11, 25].map(nodesOf))
    for (const { name } of nodes)
      for (const [kind, expected] of [
        ['pod', 'network overlay'],
        ['packets', 'packets mtu'],
      ])
        for (const direction of ['in', 'out'])
          for (const family of ['10.', 'fd00']) {
            const fails = (from: string, probe: Probe): boolean =>
              probe.kind === kind &&
              probe.address.includes(family) &&
              from !== probe.node &&
              (direction === 'in' ? probe.node : from) === name;
            assert.equal(failuresIn(observe(nodes, fails)), `${expected} ${name}`);
          }
});

test('calls through a Service are compared with direct ones', () => {
  for (const [kinds, expected, error] of [
    ['', ''],
    ['service dns api', 'service kube-proxy n1; dns consequence n1; api kube-proxy n1'],
    ['pod service dns dns-server', 'network forwarding n1; service consequence n1; dns consequence n1'],
    ['dns', 'dns dns-address n1'],
    ['dns-server', 'dns dns-server n1'],
    ['dns dns-server', 'dns dns-records n1', "** server can't find the name: NXDOMAIN"],
    ['api-server', 'api api-blocked n1'],
  ] as const)
    assert.equal(
      failuresIn(observe(nodesOf(3), (from, { kind }) => from === 'n1' && kinds.split(' ').includes(kind), error)),
      expected,
    );
});

test('a Pod of CoreDNS that cannot reach the API is not blamed for its records, and hides no other cause', () => {
  const UNKNOWN = "** server can't find the name: NXDOMAIN";
  for (const [onN1, onN2, throughService, expected] of [
    [UNKNOWN, undefined, UNKNOWN, 'consequence'],
    [undefined, undefined, UNKNOWN, 'consequence'],
    [undefined, undefined, 'no response', 'dns-address'],
    [UNKNOWN, UNKNOWN, UNKNOWN, 'dns-records'],
    [UNKNOWN, 'no response', UNKNOWN, 'dns-server'],
  ] as const) {
    const seen = observe(nodesOf(3), (from, { kind }) => from === 'n1' && kind === 'api-server');
    const client = seen.trials[0] ?? assert.fail();
    client.probes = [
      { kind: 'dns', address: '', error: throughService },
      { kind: 'dns-server', address: '', node: 'n1', error: onN1 },
      { kind: 'dns-server', address: '', node: 'n2', error: onN2 },
    ];
    assert.equal(failuresIn(seen), `dns ${expected} n0; api api-blocked n1`);
  }
});

test("Flannel's interface is blamed only if no call passes it", () => {
  const nodes = [...nodesOf(2), nodeOf('n2', { strayAddress: '192.168.56.1' })];
  const isolate = (name: string) =>
    failuresIn(observe(nodes, (from, { kind, node }) => kind === 'pod' && (from === name) !== (node === name)));
  assert.equal(isolate('n2'), 'network wrong-interface n2');
  assert.equal(isolate('n0'), 'network overlay n0');
});

test('what cannot apply is skipped with its reason, and never passes', () => {
  for (const [nodes, isPaused, reason] of [
    [[], false, 'no nodes'],
    [[nodeOf('n')], true, 'paused'],
    [[nodeOf('n', { isSimulated: true })], false, 'simulated'],
    [[nodeOf('n', { health: 'no-network' })], false, 'no Pod network'],
    [[nodeOf('n', { health: 'silent', isCordoned: true })], false, 'cordoned and down'],
  ] as const) {
    const text = formatReport(diagnose({ nodes, isPaused, trials: nodes.map((node) => ({ node })) }));
    assert.match(text, new RegExp(`^(\\w+ +skipped .*${reason}.*\n){10}\nNothing was checked.$`));
  }
  const alone = observe([nodeOf('m', { taints: ['node-role.kubernetes.io/control-plane'] })]);
  assert.match(
    formatReport(diagnose({ ...alone, dns: { state: 'absent' } })),
    /--schedulable.*passed, with 3 steps skipped/s,
  );
});

test('a sample has its size, all nodes that are down, and a partner for a single node', () => {
  const nodes = [...nodesOf(5000), nodeOf('down', { health: 'silent' })];
  for (const offset of [0, 0.5, 0.999]) {
    assert.equal(chooseNodes(nodes, { nodes: [], sample: 20 }, offset).length, 21);
    assert.deepEqual(
      chooseNodes(nodes, { nodes: ['n0'], sample: 20 }, offset).map(({ isPartner }) => isPartner),
      [undefined, true],
    );
  }
  assert.throws(() => chooseNodes(nodes, { nodes: ['x'], sample: 1 }, 0), /has no node "x"/);
});

test("a client's results fit in a termination message, and a missing one is noticed", () => {
  const { peers, endpoints, errorChars } = CHECK_LIMITS;
  assert.ok((2 * (peers + 1) + 2 * endpoints + 4) * (errorChars + 8) < 4096);
  const probes = (['pod', 'packets', 'api'] as const).map((kind) => ({ kind, address: '' }));
  assert.deepEqual(
    parseResults(probes, '2\n0 no response\n')?.map(({ error }) => error),
    ['no response', undefined],
  );
  assert.equal(parseResults(probes, '2\n0\n'), undefined);
});

test("a worker node finds a Pod's error in its kubelet's journal", () => {
  const line = String.raw`E0102 10:01:12.336478 348 pod_workers.go:1324] "Error syncing pod, skipping" err="failed to \"CreatePodSandbox\" for \"p_ns(u)\" with CreatePodSandboxError: \"Failed to create sandbox for pod \\\"p_ns(u)\\\": rpc error: code = Unknown desc = failed to get sandbox image \\\"pause:3.10\\\"\"" pod="ns/p" podUID="u"`;
  const pod = { metadata: { namespace: 'ns', name: 'p', uid: 'u' } } as Pod;
  assert.match(
    describeAwaitedPod(pod, findLoggedError(pod, line)),
    /^the Pod ns\/p: containerd cannot pull its sandbox image \(failed to get/,
  );
  assert.equal(findLoggedError(pod, line.replace('podUID="u"', 'podUID="v"')), undefined);
});
