import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { Machine } from '../../test/kit/masters.ts';
import type { NodeCommand, NodesState, NodeTotals } from './node-process.ts';

/** A node has seven sockets with three masters, and a process may have as few as 10,000. */
const NODES_PER_PROCESS = 1_000;
const ANSWER_MS = 60_000;

/** Kubelet clients with their balancers, in child processes. Calls must not overlap. */
export class Nodes {
  readonly #machines: readonly [Machine, ...Machine[]];
  readonly #children: ChildProcess[] = [];
  #count = 0;

  constructor(machines: readonly [Machine, ...Machine[]]) {
    this.#machines = machines;
  }

  get count(): number {
    return this.#count;
  }

  get pids(): readonly number[] {
    return this.#children.flatMap(({ pid }) => pid ?? []);
  }

  /** Registers further nodes at once. */
  async add(count: number): Promise<void> {
    const group = Math.floor(this.#count / NODES_PER_PROCESS);
    const child = (this.#children[group] ??= fork(new URL('./node-process.js', import.meta.url)));
    const { cert: certificatePem, key: keyPem } = this.#machines[0].credentials('ca');
    const cluster = { urls: this.#machines.map(({ url }) => url), ca: { certificatePem, keyPem } };
    await ask(child, { type: 'add', indexes: Array.from({ length: count }, () => this.#count++), cluster });
  }

  /** Returns the state of all nodes after a command. */
  async ask(type: 'report' | 'reset' = 'report'): Promise<NodesState> {
    const states = await Promise.all(this.#children.map((child) => ask(child, { type })));
    const total = (field: keyof NodeTotals): number => states.reduce((sum, state) => sum + state[field], 0);
    const connectedTo = (url: string): number => states.reduce((sum, state) => sum + (state.connections[url] ?? 0), 0);
    return {
      connections: Object.fromEntries(this.#machines.map(({ url }) => [url, connectedTo(url)])),
      connected: total('connected'),
      unready: total('unready'),
      watches: total('watches'),
      dials: total('dials'),
      lists: total('lists'),
      gapMs: Math.max(...states.map(({ gapMs }) => gapMs)),
    };
  }

  close(): void {
    for (const child of this.#children) child.kill('SIGKILL');
  }
}

async function ask(child: ChildProcess, command: NodeCommand): Promise<NodesState> {
  child.send(command);
  const [state] = await once(child, 'message', { signal: AbortSignal.timeout(ANSWER_MS) });
  return state as NodesState;
}
