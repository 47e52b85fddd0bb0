// Rewording an error must not change behavior. This finds product code that tests, matches, compares or edits a message:
// only the files here may do it. It reads text, not types, and follows a message through one variable.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const NOT_PRODUCT = /^(?:\..*|test|chaos|bench|docs|contributing|examples|dist|node_modules)$/;

/** @type {Readonly<Record<string, string>>} */
const READS_MESSAGES = {
  // Text of other programs, at the edge that converts it.
  'backup/stores/s3-client.ts': 'OpenSSL',
  'backup/stores/s3-credentials.ts': 'the AWS SDK',
  'cli/command-line.ts': 'the command-line parser',
  'config/files.ts': 'drops the path from an error of node:fs',
  'fault-search/init/exploration.ts': 'a Kubernetes Status',
  'fault-search/session.ts': 'drops the path from an error of node:fs',
  'fault-search/pod/manifests.ts': 'kubectl',
  'kube-client/kubeconfig.ts': 'drops the path from an error of node:fs',
  'server/kubeadm/compare/servers.ts': 'a Kubernetes Status',
  'server/master/adopt/etcd-limits.ts': 'etcd',
  'server/master/adopt/way-back.ts': 'etcdutl',
  'server/nodes/node-state.ts': 'the kubelet',
  'server/process/connection-problem.ts':
    'OpenSSL and Node, in the grpc-js form that etcd-client/channel.ts reproduces',
  'storage/backend/rocks-error.ts': 'RocksDB',
  // Independent of the wording.
  'apiserver/admission/configuration/static-manifests.ts': 'prints one line',
  'apiserver/api/admissionregistration/policy-rules.ts': "validates a policy's field",
  'apiserver/controller-runner/event-correlation.ts': 'omits repeated messages',
  'apiserver/controller-runner/leadership.ts': 'omits repeated messages',
  'apiserver/controllers/api-availability.ts': 'detects an unchanged condition',
  'apiserver/controllers/flow-control.ts': 'detects an unchanged condition',
  'apiserver/crd/conditions.ts': 'detects an unchanged condition',
  'apiserver/scheme/validate.ts': 'omits repeated messages',
  'apiserver/store/server-report.ts': 'omits repeated messages',
  'apiserver/store/store-failure.ts': 'detects an error without a detail',
  'config/config-file.ts': 'prints one line',
  'io/node/tls/source.ts': 'omits repeated messages',
  'server/balance/monitor.ts': 'omits repeated messages',
  'server/master/settings/upgrade/check.ts': 'omits repeated messages',
  'server/process/ending.ts': 'prints one line, without tokens',
  'workloads/controllers/storage/node-disks.ts': 'omits repeated messages',
  'workloads/nodes/pod-events.ts': 'omits repeated messages',
  'workloads/nodes/simulation-file.ts': 'prints one line',
  'workloads/scheduler/unschedulable.ts': 'detects an unchanged condition',
  // Our copies of Kubernetes' texts, which compatibility fixes.
  'apiserver/crd/rule-evaluation.ts': "cel-go's missing overload",
  'apiserver/handlers/apply.ts': "drops the decoder's prefix",
  'apiserver/handlers/patch-types.ts': "drops the decoder's prefix",
  'apiserver/registry/stored-object.ts': "the field in Go's type error",
  'apiserver/scheme/decode.ts': "drops the decoder's prefix",
  'apiserver/scheme/yaml-text.ts': "drops the decoder's prefix; errors of the YAML package",
  'apiserver/webhooks/answer-status.ts': "Go's connection reset",
  'workloads/scheduler/devices/selection.ts': 'adds the hint of kube-scheduler to an error of CEL',
};

const CALL = String.raw`messageOf\([^()]*\)|String\((?:error|err|cause)\)`;
const ALIAS = new RegExp(String.raw`\b(?:const|let) (\w+) = (?:[\w.?() ]+\.message|${CALL});`, 'g');
const SEARCH = 'includes|startsWith|endsWith|indexOf|lastIndexOf';
const NORMALIZED = String.raw`(?:\??\.(?:trim|toLowerCase)\(\))*`;

/**
 * Returns one line for each use of a message without a reason in the table, and for each stale row.
 * @param {string} root
 */
export function checkMessages(root, exceptions = READS_MESSAGES) {
  const uses = readdirSync(root, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !NOT_PRODUCT.test(entry.name))
    .flatMap(({ name }) => readdirSync(join(root, name), { recursive: true }).map((path) => `${name}/${path}`))
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => path.endsWith('.ts'))
    .flatMap((path) => linesIn(readFileSync(join(root, path), 'utf8')).map((line) => ({ path, line })));
  const advice = 'depends on the text of a message. Use a typed field, or give the reason in tools/messages.mjs';
  return [
    ...uses.filter(({ path }) => !(path in exceptions)).map(({ path, line }) => `${path}:${line}: ${advice}`),
    ...Object.keys(exceptions)
      .filter((path) => !uses.some((use) => use.path === path))
      .map((path) => `${path}: stale exception. Remove it from tools/messages.mjs`),
  ];
}

/** Returns the numbers of the lines that depend on a message. @param {string} source */
function linesIn(source) {
  const code = source.replace(/^[ \t]*(?:\/\/|\/?\*).*/gm, '');
  const aliases = [...code.matchAll(ALIAS), ...code.matchAll(/\bmessage: (\w+)[\w, ]* \} = /g)].map(([, name]) => name);
  const message = String.raw`\b(?:(?:${['message', ...aliases].join('|')})\b|${CALL})${NORMALIZED}`;
  const operand = String.raw`(?:\(\w+ as [\w.]+\))?[\w.?]*${message}(?![.?[(])`;
  const uses = [
    String.raw`${message}\s*\??\.(?:${SEARCH}|match|matchAll|search|replace|replaceAll|split)\(`,
    String.raw`(?:\.(?:test|exec|${SEARCH})|switch )\(\s*${operand}`,
    // Checks for presence and type do not depend on the wording.
    String.raw`${message}(?<!typeof [\w.?]+) [!=]==\s+(?!\s|undefined|null|'')`,
    String.raw`[!=]==\s+${operand}`,
  ];
  const matches = [...code.matchAll(new RegExp(uses.join('|'), 'g'))];
  return [...new Set(matches.map(({ index }) => code.slice(0, index).split('\n').length))];
}
