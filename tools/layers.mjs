// Checks that imports only point to lower layers. Every module lists the modules that it may import, import cycles are
// forbidden (including type-only ones), and pure modules import only pure modules. ARCHITECTURE.md draws these tables.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** The two halves and everything below them. */
const CORE = [
  'base',
  'backup',
  'io',
  'proto',
  'raft',
  'storage',
  'watch',
  'client',
  'member',
  'rpc',
  'apiserver',
  'workloads',
];

/** Module -> modules it may import (itself always). A longer name wins: `storage/wal` before `storage`. */
const MAY_IMPORT = {
  base: [],
  io: ['base'],
  proto: ['base'],
  http2: ['base'],
  websocket: ['base'],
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
  client: ['base', 'proto', 'http2'],
  member: ['base', 'io', 'proto', 'raft', 'storage', 'watch', 'client'],
  backup: ['base', 'io', 'proto', 'raft', 'storage', 'client', 'member'],
  rpc: ['base', 'io', 'proto', 'http2', 'websocket', 'client'],
  apiserver: ['base', 'io', 'proto', 'http2', 'websocket', 'client'],
  workloads: ['base', 'io', 'apiserver'],
  kube: ['base', 'proto', 'client', 'apiserver'],
  console: ['base', 'proto', 'client', 'kube', 'console/page'],
  'console/page': [],
  config: [...CORE, 'kube'],
  inject: ['base', 'io', 'proto', 'client', 'member', 'rpc', 'apiserver'],
  master: [...CORE, 'kube', 'config'],
  embed: [...CORE, 'kube', 'config', 'master', 'inject'],
  explore: [...CORE, 'kube', 'console', 'config', 'master', 'inject', 'embed'],
  cli: [...CORE, 'kube', 'console', 'config', 'master', 'inject', 'explore'],
  chaos: [...CORE, 'kube', 'config', 'master', 'inject', 'explore', 'chaos', 'test/kit'],
  // An entry point: the `member` command with a faulty disk.
  'chaos/cluster/test-build': [...CORE, 'config', 'master', 'cli', 'chaos'],
  // Checkers take plain data, so that any history can be checked.
  'chaos/checkers': ['base', 'backup', 'proto', 'storage', 'chaos/models'],
  'chaos/models': ['base', 'proto', 'chaos/checkers'],
  'test/kit': ['base', 'io', 'proto', 'client', 'kube'],
  bench: ['base', 'io', 'proto', 'http2', 'client', 'rpc', 'kube', 'test/kit'],
  test: [
    ...CORE,
    'test/kit',
    'http2',
    'websocket',
    'kube',
    'console',
    'config',
    'master',
    'inject',
    'embed',
    'explore',
    'cli',
    'chaos',
    'bench',
  ],
};

const PURE = ['base', 'proto', 'raft', 'storage/lease', 'storage/auth', 'storage/mvcc', 'storage/machine', 'watch'];

/** The layers of the API server, from the ground up: a module imports only its own layer's number or lower. */
const APISERVER_LAYERS = [
  ['errors.ts', 'request.ts', 'version.ts', 'scheme'],
  ['selectors', 'patch', 'pki', 'printers', 'cel', 'webhooks'],
  ['apply'],
  ['registry/definition.ts', 'registry/subresource.ts', 'registry/column.ts', 'registry/catalog.ts'],
  ['api', 'store'],
  ['cache'],
  ['admission/plugin.ts', 'admission/reinvocation.ts', 'registry'],
  ['authn', 'authz', 'admission', 'crd', 'allocation', 'aggregation', 'audit'],
  ['client'],
  ['controllers'],
  ['discovery', 'openapi', 'store-check', 'past'],
  ['handlers'],
  ['http'],
  ['filters'],
  ['endpoints'],
  ['handler-chain.ts'],
  ['lookup.ts', 'composition', 'server.ts'],
];

/**
 * The parts of the API server that workloads may import: the client interface, the types of the kinds, and libraries
 * without state. The registry, the caches and the catalog are reached only through `apiserver/client`.
 */
const OPEN_TO_WORKLOADS = ['client/', 'api/', 'scheme/', 'selectors/', 'cel/', 'pki/', 'errors.ts', 'version.ts'].map(
  (path) => `apiserver/${path}`,
);

/** Matches uses of the system clock, timers and random sources. */
const MACHINE =
  /\bDate\.now\b|\bnew Date\(\)|\bperformance\.now\b|\bprocess\.(hrtime|nextTick)\b|(?<![.\w])set(Timeout|Interval|Immediate)\b|\bAbortSignal\.timeout\b|\btimers\/promises\b|\brandom(Bytes|UUID|Int|FillSync)\b|\bMath\.random\b/;

/**
 * Files of the API server that may use them: code that works with real sockets, and code that runs before a server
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
  'apiserver/pki/', // generates keys and certificates
  'apiserver/scheme/exact-json.ts', // an unguessable marker that never appears in a response
  'apiserver/scheme/shared-field-sets.ts', // another one
];

const moduleOf = (path) =>
  Object.keys(MAY_IMPORT)
    .filter((module) => path === module || path.startsWith(`${module}/`))
    .sort((a, b) => b.length - a.length)[0];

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

function sources(root) {
  const found = [];
  const visit = (folder) => {
    for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
      const path = `${folder}/${entry.name}`;
      if (entry.isDirectory()) visit(path);
      else if (entry.name.endsWith('.ts')) found.push(path);
    }
  };
  for (const module of new Set(Object.keys(MAY_IMPORT).map((name) => name.split('/')[0])))
    if (existsSync(join(root, module))) visit(module);
  return found;
}

const IMPORT = /^\s*(?:import|export)\s+(?:(type)\s+)?(?:[^'";]*?\sfrom\s+)?['"]([^'"]+)['"]/gm;

function importsOf(root, file) {
  const text = readFileSync(join(root, file), 'utf8');
  return [...text.matchAll(IMPORT)].map(([, type, target]) => ({
    typeOnly: type === 'type',
    target: target.startsWith('.') ? relative(root, join(root, dirname(file), target)) : target,
    local: target.startsWith('.'),
  }));
}

function cycles(graph) {
  const state = new Map();
  const found = [];
  const visit = (file, path) => {
    if (state.get(file) === 'done') return;
    if (state.get(file) === 'open') {
      found.push(`cycle: ${[...path.slice(path.indexOf(file)), file].join(' -> ')}`);
      return;
    }
    state.set(file, 'open');
    for (const next of graph.get(file) ?? []) visit(next, [...path, file]);
    state.set(file, 'done');
  };
  for (const file of graph.keys()) visit(file, []);
  return found;
}

/** Returns the cycles that include type-only imports, as strongly connected groups of files. */
function typeCycles(graph) {
  const groups = [];
  const order = new Map();
  const low = new Map();
  const open = [];
  const visit = (file) => {
    order.set(file, order.size);
    low.set(file, order.get(file));
    open.push(file);
    for (const next of graph.get(file) ?? []) {
      if (!graph.has(next)) continue;
      if (!order.has(next)) visit(next);
      if (open.includes(next)) low.set(file, Math.min(low.get(file), low.get(next)));
    }
    if (low.get(file) !== order.get(file)) return;
    const group = open.splice(open.indexOf(file));
    if (group.length > 1) groups.push(group);
  };
  for (const file of graph.keys()) if (!order.has(file)) visit(file);
  return groups.map((group) => `cycle of types: ${group.sort().join(', ')}`);
}

/** Returns one line for each upward import, each cycle and each impure import of a pure module. */
export function checkLayers(root) {
  const problems = [];
  const graph = new Map();
  const typeGraph = new Map();
  for (const file of sources(root)) {
    const module = moduleOf(file);
    const imports = importsOf(root, file);
    graph.set(
      file,
      imports.filter((i) => i.local && !i.typeOnly).map((i) => i.target),
    );
    typeGraph.set(
      file,
      imports.filter((i) => i.local).map((i) => i.target),
    );
    if ((module === 'apiserver' || module === 'workloads') && !USES_MACHINE.some((path) => file.startsWith(path))) {
      const found = MACHINE.exec(readFileSync(join(root, file), 'utf8'))?.[0];
      if (found !== undefined)
        problems.push(`${file}: ${found} bypasses the injected Clock and Random; use those instead`);
    }
    for (const { target, local } of imports) {
      if (!local) {
        if (PURE.includes(module)) problems.push(`${file}: a pure module imports ${target}`);
        continue;
      }
      if (!existsSync(join(root, target))) problems.push(`${file}: imports ${target}, which does not exist`);
      const to = moduleOf(target);
      if (module === undefined) {
        problems.push(`${file}: no module of tools/layers.mjs holds it`);
        break;
      }
      const allowed = to === module || MAY_IMPORT[module].some((name) => to === name || to?.startsWith(`${name}/`));
      if (!allowed) problems.push(`${file}: ${module} may not import ${to ?? target}`);
      if ((module === 'apiserver' || module === 'workloads') && target.startsWith('io/node/'))
        problems.push(`${file}: imports ${target}; use the interfaces that the caller provides`);
      if (module === 'workloads' && to === 'apiserver' && !OPEN_TO_WORKLOADS.some((path) => target.startsWith(path)))
        problems.push(`${file}: imports ${target}; workloads reach the API server through apiserver/client`);
      if (module === 'apiserver' && to === 'apiserver') {
        const [from, dest] = [layerOf(file), layerOf(target)];
        if (from < 0) problems.push(`${file}: no layer of the API server names it (tools/layers.mjs)`);
        else if (dest > from) problems.push(`${file}: imports upwards ${target}`);
      }
    }
  }
  return [...problems, ...cycles(graph), ...typeCycles(typeGraph)];
}
