import type { Store } from '../../kit/etcd.ts';
import { type Running, run, start } from '../../kit/process.ts';

/** One command and its output, with ids, ports, times and sizes normalized. */
export interface Entry {
  readonly command: string;
  readonly output: string;
}

export interface CommandOptions {
  readonly input?: string;
  /** Sort the rows, which are ordered by ids that differ between clusters. */
  readonly sorted?: boolean;
  /** Numbers that differ between stores: sizes, hashes of whole files, and Raft indexes. */
  readonly ownNumbers?: boolean;
  /** Only the first endpoint, for commands that print a row per endpoint or must reach a specific member. */
  readonly endpoints?: readonly number[];
}

/** An etcdctl that talks to one store and records the commands and their output. */
export class Transcript {
  readonly entries: Entry[] = [];
  readonly store: Store;
  readonly #etcdctl: string;
  readonly #running = new Set<Running>();
  /** The possible values of each id that has appeared. */
  readonly #ids: (readonly bigint[])[] = [];

  constructor(store: Store, etcdctl: string) {
    this.store = store;
    this.#etcdctl = etcdctl;
  }

  /** Runs a command to completion, returns its raw output, and records the normalized output. */
  async run(args: readonly string[], options: CommandOptions = {}): Promise<string> {
    const binary = args.includes('protobuf');
    const result = await run(this.#etcdctl, [...this.#endpoints(options), ...args], {
      env: ENVIRONMENT,
      timeoutMs: 30_000,
      encoding: binary ? 'latin1' : 'utf8',
      ...(options.input === undefined ? {} : { input: options.input }),
    });
    const stdout = binary ? withoutHeader(Buffer.from(result.stdout, 'latin1')) : result.stdout;
    this.note(args.join(' '), `${stdout}${result.stderr}exit ${result.code}`, options);
    return result.stdout;
  }

  /** Starts a long-running command; `ended` stops and records it. */
  start(args: readonly string[], options: CommandOptions = {}): Running {
    const running = start(this.#etcdctl, [...this.#endpoints(options), ...args], { env: ENVIRONMENT });
    this.#running.add(running);
    return running;
  }

  /** Stops a started command, as a user does with Ctrl-C, and records its output. */
  async ended(running: Running, command: string, options: CommandOptions & { code?: boolean } = {}): Promise<void> {
    const code = await running.stop('SIGINT');
    this.#running.delete(running);
    this.note(
      command,
      `${running.output()}${running.errors()}${options.code === false ? '' : `exit ${code}`}`,
      options,
    );
  }

  note(command: string, output: string, options: CommandOptions = {}): void {
    this.entries.push({ command: this.#comparable(command), output: this.#comparable(output, options) });
  }

  /** Stops the commands that a failed scenario left running. */
  async close(): Promise<void> {
    await Promise.all([...this.#running].map((running) => running.stop('SIGKILL')));
  }

  #endpoints(options: CommandOptions): readonly string[] {
    const urls = (options.endpoints ?? [0]).map((i) => this.store.clientUrls[i]);
    return [`--endpoints=${urls.join(',')}`];
  }

  #comparable(text: string, options: CommandOptions = {}): string {
    let result = text;
    for (const [i, url] of this.store.clientUrls.entries()) result = result.replaceAll(new URL(url).host, `client${i}`);
    for (const [i, url] of this.store.peerUrls.entries()) result = result.replaceAll(new URL(url).host, `peer${i}`);
    if (options.sorted) result = sortedRows(result);
    for (const [pattern, replacement] of [...VOLATILE, ...(options.ownNumbers ? OWN_NUMBERS : [])]) {
      result =
        typeof replacement === 'string' ? result.replace(pattern, replacement) : result.replace(pattern, replacement);
    }
    return result.replace(ID, (id) => this.#nameOf(id));
  }

  /** Names ids in the order in which they appear. An id without letters can be decimal or hexadecimal. */
  #nameOf(id: string): string {
    const readings = [...(/^-?\d+$/.test(id) ? [id] : []), ...(/^\w{1,16}$/.test(id) ? [`0x${id}`] : [])];
    const values = readings.map((reading) => BigInt.asUintN(64, BigInt(reading)));
    const index = this.#ids.findIndex((known) => known.some((value) => values.includes(value)));
    return `#${index < 0 ? this.#ids.push(values) : index + 1}`;
  }
}

/**
 * The id of a cluster, member or lease. etcdctl often omits leading zeros, and the first four hexadecimal digits of a
 * lease's id come from its member's id. A 32-bit hash has at most ten digits.
 */
const ID = /(?<![\w.])(?:[0-9a-f]{11,16}|-?\d{11,20})(?![\w.])/g;

const ENVIRONMENT = { ETCDCTL_API: '3', GRPC_GO_LOG_SEVERITY_LEVEL: '' };

type Rule = readonly [RegExp, string | ((whole: string, ...groups: string[]) => string)];

const VOLATILE: readonly Rule[] = [
  // etcdctl warns about a call that it cancelled itself, if the call was still in flight.
  [/^.*"msg":"retrying of unary invoker failed".*context canceled.*\n/gm, ''],
  [/"raft_term":\d+/g, '"raft_term":T'],
  [/"RaftTerm" : \d+/g, '"RaftTerm" : T'],
  // A scenario waits for three renewals. More follow while its next command starts.
  [/^(lease \S+ keepalived with TTL\(\d+\)\n)\1{3,}/gm, '$1$1$1'],
  [/remaining\(\d+s\)/g, 'remaining(S)'],
  [/("ttl":|"TTL" : )999\d\d\b/g, '$1100000'],
  [/took(:? =)? ?"?\d+(\.\d+)?[mµn]?s"?/g, 'took$1 S'],
  [/"took":"[^"]*"/g, '"took":S'],
  [/"ts":("[^"]*"|[\d.]+)/g, '"ts":T'],
  // The id is derived from the URLs and the current second, so adding twice within one second yields an existing id.
  [/member ID already exist\b/g, 'Peer URLs already exists'],
  [/\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d{4})?/g, 'T'],
  [/"target":"[^"]*"/g, '"target":U'],
  [/"caller":"[^"]*"/g, '"caller":C'],
  [/"peer":"[^"]*"/g, '"peer":P'],
  [/attached keys\(\[(.*?)\]\)/g, (_, keys: string) => `attached keys(${keys.split(' ').sort()})`],
  [/("keys":)(\[.*?\])/g, (_, name: string, keys: string) => name + JSON.parse(keys).sort()],
  [/(?:"Key" : "[^"]*"\n)+/g, (keys) => `${keys.trim().split('\n').sort().join('\n')}\n`],
  // The stack trace of a Go program that aborted, with addresses that vary between runs.
  [/\ngoroutine [\s\S]*?(?=exit \d)/g, '\ngoroutines\n'],
  // The width of a table depends on its content.
  [/-{2,}/g, '--'],
  [/─{2,}/g, '──'],
  [/ {2,}/g, ' '],
];

const OWN_NUMBERS: readonly Rule[] = [
  [/("(?:dbSize|dbSizeInUse|raftIndex|raftAppliedIndex|raftTerm|hash|totalKey|totalSize)"):\d+/g, '$1:N'],
  [/"version":"3[^"]*"/g, '"version":V'],
  [/("(?:Version|RaftIndex|RaftTerm|RaftAppliedIndex|DBSize|DBSizeInUse|Hash|Total size|Total keys)" : )\S+.*/g, '$1N'],
  [/((?:true|false), )\d+, \d+, \d+,/g, '$1T, N, N,'],
  [/((?:true|false) │) \d+ │ \d+ │ \d+ │/g, '$1 T │ N │ N │'],
  [/((?:true|false) \|) +\d+ \| +\d+ \| +\d+ \|/g, '$1 T | N | N |'],
  [/\b3\.\d+\.\d+\b/g, 'V'],
  [/\b\d+(\.\d+)? [kM]?B\b/g, 'SIZE'],
];

/** A message without its field 1, which is the header with the ids of a cluster and a member; in hexadecimal. */
function withoutHeader(message: Buffer): string {
  const length = message[1] ?? 0;
  return `0x${(message[0] === 0x0a && length < 0x80 ? message.subarray(2 + length) : message).toString('hex')}\n`;
}

/** Lines in their order; the rows of a JSON list of members in the order of names. */
function sortedRows(output: string): string {
  return output
    .split('\n')
    .map((line) => (line.startsWith('{') ? sortedMembers(line) : line))
    .sort(byNames)
    .join('\n');
}

function sortedMembers(line: string): string {
  const response = JSON.parse(line.replace(/:(\d{15,})/g, ':"$1"')) as { members?: { peerURLs: string[] }[] };
  response.members?.sort((a, b) => String(a.peerURLs).localeCompare(String(b.peerURLs)));
  return JSON.stringify(response).replace(/:"(\d{15,})"/g, ':$1');
}

/** Sorting by id would give an arbitrary order. */
function byNames(a: string, b: string): number {
  const key = (line: string): string => line.replace(ID, '').replace(/\s+/g, ' ');
  return key(a) < key(b) ? -1 : 1;
}

/** An intended difference: where it appears, and why. */
export interface Explained {
  readonly command: RegExp;
  readonly reason: string;
}

/**
 * The readable differences between the outputs of two stores; empty when all differences are explained. An explained
 * difference that no longer occurs is reported, too: `seen` collects the ones that did.
 */
export function differences(
  ours: readonly Entry[],
  theirs: readonly Entry[],
  explained: readonly Explained[],
  seen: Set<Explained>,
): string {
  const pairs = Array.from({ length: Math.max(ours.length, theirs.length) }, (_, i) => [ours[i], theirs[i]] as const);
  return pairs
    .filter(([our, their]) => our?.command !== their?.command || our?.output !== their?.output)
    .filter(([, their]) => {
      const reason = explained.find(({ command }) => command.test(their?.command ?? ''));
      if (reason !== undefined) seen.add(reason);
      return reason === undefined;
    })
    .map(([our, their]) => `$ etcdctl ${their?.command}\n--- etcd\n${their?.output}\n--- keelson\n${our?.output}\n`)
    .join('\n');
}
