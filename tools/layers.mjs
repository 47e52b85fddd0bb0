// Checks that imports only point to lower layers. Every module lists the modules that it may import, neither files nor
// top-level modules may form a cycle (even through types or `import()`), and pure modules import only pure modules.
// ARCHITECTURE.md draws these tables.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** The two halves and everything below them. */
const CORE = [
  'base',
  'backup',
  'takeover',
  'io',
  'net',
  'pki',
  'proto',
  'raft',
  'storage',
  'watch',
  'etcd-client',
  'member',
  'rpc',
  'apiserver',
  'workloads',
];

/**
 * Module -> modules it may import (itself always). A longer name wins: `storage/wal` before `storage`.
 * @type {Record<string, string[]>}
 */
const MAY_IMPORT = {
  base: [],
  io: ['base'],
  proto: ['base'],
  net: ['base'],
  pki: ['base'],
  raft: ['base'],
  'storage/lease': ['base', 'proto'],
  'storage/auth': ['base', 'proto'],
  'storage/mvcc': ['base', 'proto', 'storage/lease'],
  'storage/backend': ['base', 'io'],
  'storage/wal': ['base', 'io', 'raft'],
  'storage/snapshots': ['base', 'io', 'raft', 'storage/backend'],
  'storage/machine': ['base', 'proto', 'raft', 'storage/mvcc', 'storage/lease', 'storage/auth', 'storage/backend'],
  'storage/etcd-file': [
    'base',
    'io',
    'proto',
    'raft',
    'storage/backend',
    'storage/mvcc',
    'storage/lease',
    'storage/machine',
  ],
  watch: ['base', 'proto'],
  'etcd-client': ['base', 'proto', 'net'],
  member: ['base', 'io', 'proto', 'raft', 'storage', 'watch', 'etcd-client'],
  backup: ['base', 'io', 'net', 'proto', 'raft', 'storage', 'etcd-client', 'member'],
  takeover: ['base', 'io', 'proto', 'storage', 'etcd-client', 'member', 'backup'],
  rpc: ['base', 'io', 'proto', 'net', 'etcd-client'],
  apiserver: ['base', 'io', 'proto', 'net', 'pki', 'etcd-client'],
  workloads: ['base', 'io', 'pki', 'apiserver'],
  'kube-client': ['base', 'io', 'net', 'pki', 'proto', 'etcd-client', 'apiserver'],
  console: ['base', 'io', 'net', 'proto', 'etcd-client', 'apiserver', 'kube-client', 'history', 'console/page'],
  'console/page': ['base'],
  config: [...CORE, 'kube-client'],
  'fault-injection': ['base', 'io', 'proto', 'etcd-client', 'member', 'rpc', 'apiserver'],
  history: [...CORE, 'kube-client', 'config'],
  server: [...CORE, 'kube-client', 'config', 'history'],
  setup: [...CORE, 'kube-client', 'config', 'history', 'server'],
  embed: [...CORE, 'kube-client', 'config', 'history', 'server', 'fault-injection'],
  'fault-search': [...CORE, 'kube-client', 'config', 'history', 'server', 'fault-injection', 'embed'],
  cli: [
    ...CORE,
    'kube-client',
    'console',
    'config',
    'history',
    'server',
    'setup',
    'fault-injection',
    'embed',
    'fault-search',
  ],
  chaos: [
    ...CORE,
    'kube-client',
    'config',
    'history',
    'server',
    'fault-injection',
    'fault-search',
    'chaos',
    'test/kit',
  ],
  // An entry point: the `member` command with a faulty disk.
  'chaos/cluster/test-build': [...CORE, 'config', 'history', 'server', 'cli', 'chaos'],
  // Whole masters with their clients and faults, which the benchmarks use too.
  // Its operator parses advice with the real command line.
  'chaos/life': [...CORE, 'kube-client', 'config', 'history', 'server', 'cli', 'chaos'],
  'chaos/cluster/site': ['base', 'kube-client', 'test/kit', 'chaos/checkers'],
  // Checkers take plain data, so that any history can be checked.
  'chaos/checkers': ['base', 'backup', 'proto', 'storage', 'chaos/models'],
  'chaos/models': ['base', 'proto', 'chaos/checkers'],
  'test/kit': ['base', 'io', 'proto', 'etcd-client', 'kube-client'],
  bench: [
    'config', // for the settings of setup
    'pki', // for the kubelets' certificates
    ...['backup', 'history', 'member'], // to read a recording, and to write a long one
    'server', // for their balancers, of which one process runs a thousand
    ...[
      'base',
      'io',
      'proto',
      'net',
      'etcd-client',
      'rpc',
      'kube-client',
      'test/kit',
      'chaos/checkers',
      'chaos/cluster/site',
    ],
    'apiserver', // for the protobuf form of the kinds
    'workloads', // for the device allocator, which is measured without a server
  ],
  test: [
    ...CORE,
    'test/kit',
    'kube-client',
    'console',
    'config',
    'history',
    'server',
    'setup',
    'fault-injection',
    'embed',
    'fault-search',
    'cli',
    'chaos',
    'bench',
  ],
};

const PURE = ['base', 'proto', 'raft', 'storage/lease', 'storage/auth', 'storage/mvcc', 'storage/machine', 'watch'];

/** The layers of the API server, from the ground up: a module imports only its own layer's number or lower. */
const APISERVER_LAYERS = [
  ['errors.ts', 'dependency.ts', 'request.ts', 'version.ts', 'scheme'],
  ['selectors', 'patch', 'printers', 'cel', 'webhooks'],
  ['apply'],
  ['registry/definition.ts', 'registry/subresource.ts', 'registry/column.ts', 'registry/catalog.ts'],
  ['api', 'store'],
  ['cache'],
  ['admission/plugin.ts', 'admission/reinvocation.ts', 'registry'],
  ['accounts', 'authn', 'authz', 'admission', 'crd', 'allocation', 'aggregation', 'audit'],
  ['controller-api'],
  ['controller-runner'],
  ['controllers'],
  ['discovery', 'openapi', 'store-check'],
  ['handlers'],
  ['http'],
  ['filters'],
  ['endpoints'],
  ['handler-chain.ts'],
  ['lookup.ts', 'composition', 'server.ts'],
];

/**
 * The parts of the API server that workloads may import: the client interface, the types of the kinds, and libraries
 * without state. The registry, the caches and the catalog are reached only through `apiserver/controller-api`.
 */
const OPEN_TO_WORKLOADS = ['controller-api/', 'api/', 'scheme/', 'selectors/', 'cel/', 'errors.ts', 'version.ts'].map(
  (path) => `apiserver/${path}`,
);

/** The parts of server/, from the ground up. A part imports only itself and lower levels. */
const SERVER_LEVELS = [
  ['process', 'nodes', 'components.ts'],
  ['archive', 'controllers', 'start.ts'],
  ['host', 'apiserver'],
  ['master/state', 'membership', 'kubeadm', 'check'],
  ['master/rollout', 'master/reconciler', 'archiver', 'balance', 'store-defaults.ts'],
  ['member'],
  [
    'master/membership',
    'master/settings',
    'master/keys',
    'master/revocation',
    'master/backup',
    'master/generation',
    'declared',
    'in-process.ts',
  ],
  ['master/start', 'master/recovery', 'declared-member.ts', 'standalone.ts'],
  ['master/status', 'master/adopt', 'backup'],
  ['master/run'],
  ['master-process'],
];

/** The folders whose procedures do all their I/O through a `Host`, so that the simulator can run them. */
const ON_HOST = ['server/master/', 'server/membership/', 'server/declared/', 'server/backup/restore-master.ts'];

/** Of an adoption, only these files are simulated. The others work with kubeadm's programs and files. */
const SIMULATED_ADOPTION = ['commands', 'reconciler', 'local', 'plan', 'steps'].map(
  (name) => `server/master/adopt/${name}.ts`,
);

/** Matches the modules and functions that open files and connections. */
const REAL_IO = /^node:(fs|dns|https?|child_process)|^server\/host\/(node|serving)\.ts$|^server\/master-process\//;
const REAL_CALL =
  /(?<![.\w])(?:connectKvClient|sendOnce|new Connections|new KubeClient|restoreIo|process\.std\w+\.write)\(/;

/** The parts of history/ that open archives or connections. The others run on an API server's clock, and import none of them. */
const HISTORY_IO = ['archive', 'follow', 'recording', 'fork', 'by-request'].map((name) => `history/${name}/`);
const isPlanning = (file = '') => file.startsWith('history/') && !HISTORY_IO.some((path) => file.startsWith(path));

/** Matches uses of the system clock, timers and random sources. */
const MACHINE =
  /\bDate\.now\b|\bnew Date\(\)|\bperformance\.now\b|\bprocess\.(hrtime|nextTick)\b|(?<![.\w])set(Timeout|Interval|Immediate)\b|\bAbortSignal\.timeout\b|\btimers\/promises\b|\brandom(Bytes|UUID|Int|FillSync)\b|\bMath\.random\b/;

/**
 * Files that may use them: code that works with real sockets, and code that runs before a server
 * starts.
 */
const USES_MACHINE = [
  'apiserver/http/',
  'apiserver/admission/extensions/', // sends requests to webhooks, as do the next two
  'apiserver/crd/conversion/',
  'apiserver/webhooks/',
  'apiserver/aggregation/remote-client.ts', // sends requests to other API servers
  'apiserver/authn/oidc/', // fetches the issuers' keys
  'apiserver/audit/', // writes files and sends requests
  'apiserver/store/encryption/', // needs cryptographic randomness
  'server/master/state/keys/sealing.ts', // so do this and the next
  'server/master/state/settings/secret-keys.ts',
  'apiserver/scheme/exact-json.ts', // an unguessable marker that never appears in a response
  'apiserver/scheme/shared-field-sets.ts', // another one
];

/** @param {string} path */
const moduleOf = (path) =>
  Object.keys(MAY_IMPORT)
    .filter((module) => path === module || path.startsWith(`${module}/`))
    .sort((a, b) => b.length - a.length)[0];

/** @param {string} path */
const layerOf = (path) => {
  const inside = path.slice('apiserver/'.length);
  let best = { length: -1, layer: -1 };
  APISERVER_LAYERS.forEach((names, layer) => {
    for (const name of names) {
      if ((inside === name || inside.startsWith(`${name}/`)) && name.length > best.length)
        best = { length: name.length, layer };
    }
  });
  return best.layer;
};

/** @param {string} path */
const folderOf = (path) => path.replace(/\/.*/, '');

/** Returns the top-level module of a file. The test kit counts as one. @param {string} path */
const topModuleOf = (path) => (path.startsWith('test/kit/') ? 'test/kit' : folderOf(path));

/** Returns the paths of all TypeScript files. @param {string} root */
export function sources(root) {
  return [...new Set(Object.keys(MAY_IMPORT).map(folderOf))]
    .filter((folder) => existsSync(join(root, folder)))
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true }).map((path) => `${folder}/${path}`))
    .filter((path) => path.endsWith('.ts'));
}

const IMPORT = /^\s*(?:import|export)\s+(?:[^'";]*?\sfrom\s+)?['"]([^'"]+)['"]/gm;
const DYNAMIC_IMPORT = /\bimport\(\s*'(\.[^']+\.ts|[^.'][^']*)'/g;

/** @param {string} root @param {string} file */
function importsOf(root, file) {
  const text = readFileSync(join(root, file), 'utf8');
  return [...text.matchAll(IMPORT), ...text.matchAll(DYNAMIC_IMPORT)].map(([, target = '']) => ({
    target: target.startsWith('.') ? relative(root, join(root, dirname(file), target)) : target,
    local: target.startsWith('.'),
  }));
}

/**
 * Returns one line for each import between parts of server/ that does not point down.
 * @param {string} file @param {string[]} targets
 */
function checkServerLevels(file, targets) {
  const partOf = (path = '') => /^server\/((?:master\/)?[^/]+)/.exec(path)?.[1];
  const levelOf = (path = '') => SERVER_LEVELS.findIndex((parts) => parts.includes(partOf(path) ?? ''));
  if (partOf(file) === undefined) return [];
  if (levelOf(file) < 0) return [`${file}: no level of server/ names it (tools/layers.mjs)`];
  return targets
    .filter((target) => partOf(target) !== partOf(file) && levelOf(target) >= levelOf(file))
    .map((target) => `${file}: imports ${target}, which is not on a lower level`);
}

/** Returns one line for each path in a rule that does not exist, as after a renaming. @param {string} root */
export function checkRules(root) {
  const paths = [
    ...Object.entries(MAY_IMPORT).flat(2),
    ...PURE,
    ...APISERVER_LAYERS.flat().map((name) => `apiserver/${name}`),
    ...OPEN_TO_WORKLOADS,
    ...SERVER_LEVELS.flat().map((name) => `server/${name}`),
    ...ON_HOST,
    ...SIMULATED_ADOPTION,
    ...USES_MACHINE,
  ];
  return [...new Set(paths)]
    .filter((path) => !existsSync(join(root, path)))
    .map((path) => `tools/layers.mjs: a rule names ${path}, which does not exist`);
}

/** Returns one line for each import that closes a cycle. @param {Map<string, Set<string>>} graph */
function findCycles(graph) {
  const done = new Set();
  /** @type {(node: string, path: string[]) => string[]} */
  const visit = (node, path) => {
    if (done.has(node)) return [];
    if (path.includes(node)) return [`cycle: ${[...path.slice(path.indexOf(node)), node].join(' -> ')}`];
    const found = [...(graph.get(node) ?? [])].flatMap((next) => visit(next, [...path, node]));
    done.add(node);
    return found;
  };
  return [...graph.keys()].flatMap((node) => visit(node, []));
}

/** Returns one line for each upward import, each cycle and each impure import of a pure module. @param {string} root */
export function checkLayers(root) {
  const problems = [];
  const files = new Map();
  const modules = new Map();
  for (const file of sources(root)) {
    const module = moduleOf(file);
    const imports = importsOf(root, file);
    const targets = imports.filter(({ local }) => local).map(({ target }) => target);
    files.set(file, new Set(targets));
    const top = topModuleOf(file);
    modules.set(top, new Set([...(modules.get(top) ?? []), ...targets.map(topModuleOf).filter((to) => to !== top)]));
    const isProtocol = file.startsWith('server/master/adopt/')
      ? SIMULATED_ADOPTION.includes(file)
      : ON_HOST.some((path) => file.startsWith(path));
    const isInjected = isProtocol || module === 'apiserver' || module === 'workloads' || isPlanning(file);
    if (isInjected && !USES_MACHINE.some((path) => file.startsWith(path))) {
      const found = MACHINE.exec(readFileSync(join(root, file), 'utf8'))?.[0];
      if (found !== undefined)
        problems.push(`${file}: ${found} bypasses the injected Clock and Random; use those instead`);
    }
    const call = isProtocol && REAL_CALL.exec(readFileSync(join(root, file), 'utf8'))?.[0];
    if (call) problems.push(`${file}: ${call}) bypasses the Host; use that instead`);
    problems.push(...checkServerLevels(file, targets));
    for (const { target, local } of imports) {
      if (isProtocol && REAL_IO.test(target))
        problems.push(`${file}: imports ${target}; use the Host that the caller provides`);
      if (!local) {
        if (PURE.includes(module ?? '')) problems.push(`${file}: a pure module imports ${target}`);
        continue;
      }
      if (!existsSync(join(root, target))) problems.push(`${file}: imports ${target}, which does not exist`);
      const to = moduleOf(target);
      if (module === undefined) {
        problems.push(`${file}: no module of tools/layers.mjs holds it`);
        break;
      }
      const allowed = to === module || MAY_IMPORT[module]?.some((name) => to === name || to?.startsWith(`${name}/`));
      if (!allowed) problems.push(`${file}: ${module} may not import ${to ?? target}`);
      if (isInjected && target.startsWith('io/node/') && !(isProtocol && /\/(?:address|files)\.ts$/.test(target)))
        problems.push(`${file}: imports ${target}; use the interfaces that the caller provides`);
      if (isPlanning(file) && to === 'history' && !isPlanning(target))
        problems.push(`${file}: imports ${target}, which is for commands`);
      if (module === 'workloads' && to === 'apiserver' && !OPEN_TO_WORKLOADS.some((path) => target.startsWith(path)))
        problems.push(`${file}: imports ${target}; workloads reach the API server through apiserver/controller-api`);
      if (module === 'apiserver' && to === 'apiserver') {
        const [from, dest] = [layerOf(file), layerOf(target)];
        if (from < 0) problems.push(`${file}: no layer of the API server names it (tools/layers.mjs)`);
        else if (dest > from) problems.push(`${file}: imports upwards ${target}`);
      }
    }
  }
  return [...problems, ...findCycles(files), ...findCycles(modules)];
}
