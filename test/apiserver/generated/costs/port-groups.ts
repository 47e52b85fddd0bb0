import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Json } from '../../../../apiserver/scheme/json.ts';
import { freePorts } from '../../../../io/node/free-ports.ts';
import { framed } from '../../../../member/peers/frames.ts';
import { JSON_MESSAGES, JSON_METHODS } from '../../../../proto/gen/etcd-json.ts';
import { EMPTY_PEER_HELLO, encodePeerFrame } from '../../../../proto/gen/peer.ts';
import { messageFromJson } from '../../../../rpc/gateway/json-to-wire.ts';
import { Connection, type Endpoint, type Request, sendBytes } from '../../../kit/raw-connection.ts';
import { eventually } from '../../../kit/wait.ts';
import { uint32 } from '../../../net/http2/frames.ts';
import { ADMINISTRATOR, CAPS } from '../extremes/masters.ts';
import { type Group, paddedRequest, type Round, repeat } from './api-groups.ts';
import type { Cluster } from './cluster.ts';
import { HEADERS } from './positions.ts';

/** These methods would change the cluster itself, or make it call an address. */
const DISRUPTIVE =
  /Member(Add|Remove|Update|Promote)|MoveLeader|Downgrade|Alarm|Snapshot|Compact|AuthEnable|Defragment/;
/** Node's limit for the request line and the headers, which the store's HTTP/1.1 and the console have. */
const HEAD_BYTES = 12_000;
const STORE_PATHS = [
  '/$',
  '/health?exclude=$',
  '/readyz/$',
  '/livez?exclude=$',
  '/metrics?$',
  '/version?$',
  '/v3/$',
  '/members?$',
];
const CONSOLE_PATHS = [
  '/$',
  '/api/$',
  '/api/objects?namespace=$',
  '/api/deleted?namespace=$&since=$',
  '/api/changes?namespace=$&since=1&filter=$',
  '/api/members?$',
  '/api/session?$',
].concat(
  ['object', 'history', 'diff'].map((name) => `/api/${name}?path=/api/v1/namespaces/$/configmaps/$&version=$&from=$`),
);

/** Starts the balancer and the console. */
export async function startTools({
  masters,
}: Cluster): Promise<Record<keyof Round['tools'], { port: number; pid: number }>> {
  const [balancer = 0, console = 0] = await freePorts(2);
  const servers = masters.servers.map(({ port }) => `https://127.0.0.1:${port}`).join();
  const start = async (port: number, protocol: Endpoint['protocol'], ...args: string[]) => {
    const { pid, errors } = masters.launch(args);
    const connection = new Connection({ port, protocol });
    await eventually(`keelson ${args[0]}`, async () => (await connection.send({ path: '/' })).code || undefined, {
      timeoutMs: CAPS.waitMs,
      about: errors,
    });
    connection.close();
    return { port, pid };
  };
  return {
    balancer: await start(balancer, 'https', 'balance', `--listen=127.0.0.1:${balancer}`, `--servers=${servers}`),
    console: await start(console, 'http', 'console', `--port=${console}`, `--data-dir=${dirname(masters.kubeconfig)}`),
  };
}

function storeAt({ masters }: Cluster, port: 'client' | 'peer' | 'metrics', protocol: Endpoint['protocol']): Endpoint {
  const [cert = '', key = ''] = ['crt', 'key'].map((end) =>
    readFileSync(
      join(dirname(masters.kubeconfig), 'pki', `store-${port === 'peer' ? 'peer' : 'client'}.${end}`),
      'utf8',
    ),
  );
  return { port: masters.servers[0]?.storePorts[port] ?? 0, protocol, identity: { cert, key } };
}

const call = (path: string, message: Json): Request => ({
  method: 'POST',
  path: `/v3/${path}`,
  body: JSON.stringify(message),
});

/** Removes the store's history. */
export async function compact(cluster: Cluster): Promise<void> {
  const connection = new Connection(storeAt(cluster, 'client', 'https'));
  const { revision } = JSON.parse((await connection.send(call('kv/range', { key: btoa('a') }))).text).header;
  await connection.send(call('kv/compaction', { revision, physical: true }));
  connection.close();
}

/** Returns a message with texts in its fields. All keys begin with the marker, so ranges hold no others. */
function messageOf(round: Round, name: string, depth = 0): Json {
  const { random, texts } = round;
  const oneofs = new Set<string | undefined>();
  const fields = (JSON_MESSAGES[name] ?? []).filter(
    ({ oneof }) => oneof === undefined || (random.chance(0.7) && oneofs.size < oneofs.add(oneof).size),
  );
  return Object.fromEntries(
    fields.flatMap(({ name: key, type, of = '', repeated }) => {
      const text = random.chance(0.5) ? texts.long() : texts.short();
      const value =
        type === 'message' && depth < 3
          ? messageOf(round, of, depth + 1)
          : type === 'bytes'
            ? btoa(text)
            : type === 'string'
              ? text
              : undefined;
      return value === undefined ? [] : [[key, repeated ? [value] : value]];
    }),
  );
}

function paddedHeader({ random, texts }: Round, bytes: number): Record<string, string> {
  const [name, value] = random.pick([
    ...HEADERS,
    ...['token', 'hasleader', 'grpc-metadata-$', 'grpc-timeout'].map((one) => [one, '$ $'] as const),
  ]);
  return random.chance(0.5) ? { [texts.fill(name)]: texts.fill(value, bytes) } : {};
}

/** Calls each method of the store through gRPC or the gateway, and deletes the keys, users and roles. */
async function storeCalls(round: Round, protocol: 'h2' | 'https'): Promise<void> {
  const { cluster, random, texts, send } = round;
  const [endpoint, gateway] = [storeAt(cluster, 'client', protocol), storeAt(cluster, 'client', 'https')];
  await repeat(round, async () => {
    const { path, post, request } = random.pick(JSON_METHODS.filter((method) => !DISRUPTIVE.test(method.path)));
    const message = messageOf(round, request) as { name?: string };
    const json = JSON.stringify({ ...message, unknown: texts.long() });
    const wire = messageFromJson(request, json);
    const headers = { 'content-type': 'application/grpc', te: 'trailers', ...paddedHeader(round, HEAD_BYTES) };
    const grpc = {
      path: random.chance(0.1) ? texts.fill('/$/$', HEAD_BYTES) : path,
      headers,
      body: Buffer.concat([Buffer.of(0), uint32(wire.length), wire]),
    };
    const http = { path: post[0] ?? '', headers: paddedHeader(round, HEAD_BYTES), body: json };
    // Some messages of a stream get no response.
    await send(endpoint, {
      method: 'POST',
      holdMs: 20,
      timeoutMs: /Watch|Observe/.test(path) ? 500 : CAPS.waitMs,
      ...(protocol === 'h2' ? grpc : http),
    });
    const { name = '' } = message;
    if (path.endsWith('Add'))
      await send(
        gateway,
        path.includes('User') ? call('auth/user/delete', { name }) : call('auth/role/delete', { role: name }),
      );
  });
  await send(gateway, call('kv/deleterange', { key: btoa('zq'), range_end: btoa('zr') }));
}

const storeHttp: Group = (round) =>
  repeat(round, () => {
    const { cluster, random, texts, send } = round;
    const port = random.pick(['client', 'client', 'metrics', 'metrics', 'peer'] as const);
    const [path, headers] = random.chance(0.5) ? [HEAD_BYTES, 0] : [0, HEAD_BYTES];
    return send(storeAt(cluster, port, port === 'metrics' ? 'http' : 'https'), {
      path: texts.fill(random.pick(STORE_PATHS), path),
      headers: paddedHeader(round, headers),
    });
  });

/** Greets the peer port as a member of another cluster. */
const peerFrames: Group = (round) =>
  repeat(
    round,
    () => {
      const { cluster, random, texts } = round;
      const ids = { clusterId: BigInt(random.uint32()), from: BigInt(random.uint32()), protocolVersion: 1 };
      const hello = {
        ...EMPTY_PEER_HELLO,
        protocolRevision: 5,
        ...ids,
        serverVersion: texts.long(random.pick([16, 3000, texts.padding()])),
      };
      return sendBytes(
        storeAt(cluster, 'peer', 'https'),
        Buffer.concat(framed(encodePeerFrame({ frame: { case: 'hello', hello } }))),
        20,
      );
    },
    200,
  );

/** The balancer keeps state for each connection, and distinct headers give each request its own. */
const balancer: Group = (round) =>
  repeat(
    round,
    async () => {
      const { cluster, random, tools, texts, send } = round;
      const { protocol, headers } = cluster.endpoint(0, 'tenant', random.pick(['https', 'h2']));
      await send(
        { port: tools.balancer.port, protocol, headers: { ...headers, 'audit-id': texts.short() } },
        paddedRequest(round, 'parameters'),
      );
    },
    300,
  );

async function consolePages(round: Round): Promise<void> {
  const { cluster, random, texts, tools, send } = round;
  const { port } = tools.console;
  const endpoint: Endpoint = {
    port,
    protocol: 'http',
    headers: { origin: `http://127.0.0.1:${port}`, 'content-type': 'application/json' },
  };
  const post = (path: string, body: Json, headers = {}): ReturnType<Round['send']> =>
    send(endpoint, { method: 'POST', path: `/api/${path}`, headers, body: JSON.stringify(body) });
  await repeat(
    round,
    async () => {
      await post('sign-in', { [random.pick(['token', 'code'])]: texts.long() });
      const { cookie = '', text } = await post('sign-in', {
        token: cluster.masters.tokenOf(random.pick([ADMINISTRATOR, 'tenant'])),
        a: texts.long(),
      });
      const session = { cookie: cookie.split(';')[0] ?? '', 'x-console-key': JSON.parse(text).key };
      await send(endpoint, { path: texts.fill(random.pick(CONSOLE_PATHS), HEAD_BYTES), headers: session });
      const fields = ['path', 'version', 'seen', 'group', 'resource', 'namespace', 'name', 'at'].map(
        (name) => `"${name}":"$"`,
      );
      await post(random.pick(['restore', 'undelete']), JSON.parse(texts.fill(`{${fields}}`, 60_000)), session);
      // Some sessions stay open, as those of closed browsers do.
      if (random.chance(0.8)) await post('sign-out', {}, session);
    },
    150,
  );
}

/** The groups of requests for the other ports and programs. */
export const PORT_GROUPS: Readonly<Record<string, Group>> = {
  'store gRPC': (round) => storeCalls(round, 'h2'),
  'store gateway': (round) => storeCalls(round, 'https'),
  'store HTTP': storeHttp,
  'store peers': peerFrames,
  balancer,
  console: consolePages,
};
