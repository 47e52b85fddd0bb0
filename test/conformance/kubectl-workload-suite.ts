import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kubectl } from '../kit/cluster.ts';

const CRON_JOB = `apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly}
spec:
  schedule: "0 3 * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: main, image: busybox, command: [sleep, "1"]}]
`;

/** Daily work with workloads and nodes, with one kubectl on a cluster that has simulated nodes. */
export function kubectlWorkloadSuite(label: string, kubectl: () => Kubectl): void {
  const ns = `work-${label}`;
  const k = (...args: readonly string[]): Promise<string> => kubectl().ok(['-n', ns, ...args]);
  const refused = async (args: readonly string[], pattern: RegExp): Promise<void> => {
    const result = await kubectl().try(['-n', ns, ...args]);
    assert.notEqual(result.code, 0, `kubectl ${args.join(' ')} must be refused\n${result.stdout}`);
    assert.match(result.stderr, pattern);
  };
  const rolledOut = async (what: string): Promise<void> =>
    assert.match(await k('rollout', 'status', what, '--timeout=60s'), /successfully rolled out|roll out complete/);

  test(`${label}: a Deployment is created, restarted, paused, resumed and scaled`, async () => {
    await kubectl().ok(['create', 'namespace', ns]);
    await k('create', 'deployment', 'web', '--image=nginx', '--replicas=2', '--port=80');
    await rolledOut('deployment/web');
    assert.equal(await k('rollout', 'restart', 'deployment/web'), 'deployment.apps/web restarted\n');
    await rolledOut('deployment/web');
    await k('rollout', 'pause', 'deployment/web');
    await refused(['rollout', 'restart', 'deployment/web'], /can't restart paused deployment/);
    await k('set', 'image', 'deployment/web', 'nginx=nginx:2');
    await k('rollout', 'resume', 'deployment/web');
    await rolledOut('deployment/web');
    assert.match(await k('rollout', 'history', 'deployment/web', '--revision=3'), /Image:\s+nginx:2/);
    await refused(
      ['scale', 'deployment/web', '--replicas=3', '--current-replicas=9'],
      /Expected replicas to be 9, was 2/,
    );
    assert.equal(await k('scale', 'deployment/web', '--replicas=3'), 'deployment.apps/web scaled\n');
    await k('wait', 'deployment/web', '--for=condition=Available', '--timeout=60s');
  });

  test(`${label}: a Service finds its Pods, and an autoscaler its Deployment`, async () => {
    assert.equal(await k('expose', 'deployment', 'web', '--port=80'), 'service/web exposed\n');
    await k('wait', 'deployment/web', '--for=jsonpath={.status.availableReplicas}=3', '--timeout=60s');
    assert.match(await k('describe', 'service', 'web'), /^Selector:\s+app=web$/m);
    assert.match(
      await k('get', 'service', 'web', '-o', 'wide'),
      /^web +ClusterIP +10\.\S+ +<none> +80\/TCP +\S+ +app=web$/m,
    );
    const cpu = label === 'k132' ? '--cpu-percent=50' : '--cpu=50%';
    assert.equal(
      await k('autoscale', 'deployment', 'web', '--min=2', '--max=5', cpu),
      'horizontalpodautoscaler.autoscaling/web autoscaled\n',
    );
    assert.match(await k('get', 'hpa', 'web'), /^web +Deployment\/web +cpu: \S+\/50% +2 +5 +/m);
    assert.match(await k('describe', 'hpa', 'web'), /^Reference:\s+Deployment\/web$/m);
    await k('delete', 'hpa', 'web');
  });

  test(`${label}: a Job is created from a CronJob and runs to completion`, async () => {
    await kubectl().ok(['-n', ns, 'apply', '-f', '-'], CRON_JOB);
    assert.equal(await k('create', 'job', 'now', '--from=cronjob/nightly'), 'job.batch/now created\n');
    assert.equal(await k('get', 'job', 'now', '-o', 'jsonpath={.metadata.ownerReferences[0].kind}'), 'CronJob');
    assert.match(await k('describe', 'cronjob', 'nightly'), /^Schedule:\s+0 3 \* \* \*$/m);
    assert.match(await k('describe', 'job', 'now'), /^Controlled By:\s+CronJob\/nightly$/m);
    await k('delete', 'cronjob', 'nightly');
  });

  test(`${label}: objects are changed in an editor`, async () => {
    const edit = (editor: string) =>
      kubectl().try(['-n', ns, 'edit', 'deployment', 'web'], undefined, { KUBE_EDITOR: editor });
    const changed = await edit("sed -i 's/progressDeadlineSeconds: 600/progressDeadlineSeconds: 700/'");
    assert.equal(changed.stdout, 'deployment.apps/web edited\n', changed.stderr);
    assert.equal(await k('get', 'deployment', 'web', '-o', 'jsonpath={.spec.progressDeadlineSeconds}'), '700');
    const { stdout, stderr } = await edit('true');
    assert.match(stdout + stderr, /Edit cancelled, no changes made/);
  });

  test(`${label}: explain describes every field`, async () => {
    for (const [path, pattern] of [
      [
        'deployment.spec.strategy',
        /FIELD: strategy <DeploymentStrategy>[\s\S]*rollingUpdate\s+<RollingUpdateDeployment>\n +\S/,
      ],
      ['pod.spec.containers.resources', /limits\s+<map\[string\]Quantity>\n +\S/],
      ['hpa.spec.behavior.scaleUp', /policies\s+<\[\]HPAScalingPolicy>\n +\S/],
      ['prioritylevelconfigurations.spec.limited', /lendablePercent\s+<integer>\n +\S/],
      ['pdb.spec', /minAvailable\s+<IntOrString>\n +\S/],
    ] as const)
      assert.match(await kubectl().ok(['explain', path]), pattern, path);
    assert.match(await kubectl().ok(['explain', 'job.spec', '--recursive']), /backoffLimit\s+<integer>/);
  });

  test(`${label}: a node is drained as far as disruption budgets allow`, async () => {
    const [node = ''] = (await k('get', 'pods', '-l', 'app=web', '-o', 'jsonpath={.items[*].spec.nodeName}')).split(
      ' ',
    );
    await k('create', 'poddisruptionbudget', 'web', '--selector=app=web', '--min-available=3');
    await k('wait', 'pdb/web', '--for=jsonpath={.status.currentHealthy}=3', '--timeout=60s');
    const drain = ['drain', node, '--ignore-daemonsets', '--delete-emptydir-data', '--force', `--pod-selector=app=web`];
    await refused([...drain, '--timeout=3s'], /Cannot evict pod as it would violate the pod's disruption budget/);
    assert.match(await k('get', 'node', node), /SchedulingDisabled/);
    await k('delete', 'pdb', 'web');
    assert.match(await k(...drain, '--timeout=60s'), /evicted|drained/);
    await k('wait', 'deployment/web', '--for=jsonpath={.status.availableReplicas}=3', '--timeout=60s');
    const nodes = await k('get', 'pods', '-l', 'app=web', '-o', 'jsonpath={.items[*].spec.nodeName}');
    assert.ok(!nodes.split(' ').includes(node), `${node} has Pods again: ${nodes}`);
    assert.match(await k('describe', 'node', node), /^Unschedulable:\s+true$/m);
    assert.equal(await k('uncordon', node), `node/${node} uncordoned\n`);
    assert.equal(await k('cordon', node), `node/${node} cordoned\n`);
    assert.equal(await k('uncordon', node), `node/${node} uncordoned\n`);
    assert.match(await k('taint', 'node', node, `${label}=x:NoSchedule`), /tainted/);
    assert.match(await k('taint', 'node', node, `${label}-`), /untainted/);
  });

  test(`${label}: authorization`, async () => {
    const robot = `--as=system:serviceaccount:${ns}:default`;
    assert.equal(await k('auth', 'can-i', 'create', 'pods'), 'yes\n');
    assert.match((await kubectl().try(['-n', ns, 'auth', 'can-i', 'create', 'pods', robot])).stdout, /^no/);
    await k('create', 'rolebinding', 'viewers', '--clusterrole=view', `--serviceaccount=${ns}:default`);
    assert.match(await k('auth', 'can-i', '--list', robot), /^deployments\.apps +\[\] +\[\] +\[get list watch\]$/m);
    assert.match(await k('auth', 'whoami', robot), new RegExp(`system:serviceaccount:${ns}:default`));
  });

  test(`${label}: everything is shown, and is deleted with the namespace`, async () => {
    const all = await k('get', 'all');
    for (const kind of ['pod/web-', 'service/web', 'deployment.apps/web', 'replicaset.apps/web-'])
      assert.ok(all.includes(kind), `${kind} is missing in\n${all}`);
    await kubectl().ok(['delete', 'namespace', ns, '--timeout=60s']);
  });
}
