import { once } from 'node:events';
import { chmod, mkdir, rm } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { messageOf } from '../base/error-message.ts';
import { Nearby } from '../io/node/lock-socket.ts';
import { parseFault } from './catalogue.ts';
import type { Injector } from './injector.ts';
import { INJECT_LIMITS } from './limits.ts';
import type { ActiveFault, RecordedRequest } from './types.d.ts';

/**
 * The control channel of `keelson up --allow-faults`: a Unix socket that only the directory's owner can reach. A
 * connection carries one command as a line of JSON, and lines of `Reply` in return.
 */

export interface Commands {
  /** With `hasHook`, the result follows when the fault is over, and each `fired` waits for a line from the client. */
  inject: { given: { readonly fault: unknown; readonly hasHook?: boolean }; result: ActiveFault };
  heal: { given: { readonly id?: number | undefined }; result: readonly ActiveFault[] };
  list: { given: object; result: readonly ActiveFault[] };
  leader: { given: object; result: number };
  requests: { given: { readonly user?: string | undefined }; result: readonly RecordedRequest[] };
  'etcd-endpoints': { given: { readonly user: string }; result: readonly string[] };
}

type Command = { [Name in keyof Commands]: { readonly name: Name } & Commands[Name]['given'] }[keyof Commands];

/** The message that the client of a command with a hook receives before the result. */
export type Progress = { readonly armed: ActiveFault } | { readonly fired: RecordedRequest };

type Reply = Progress | { readonly result: unknown } | { readonly error: string; readonly isUsage: boolean };

const SOCKET = 'control.socket';

export const controlDirectory = (dataDir: string): string => join(dataDir, 'faults');

/** Listens for commands. The caller must hold the data directory's lock. Errors: those of listen. */
export async function serveControl(dataDir: string, injector: Injector): Promise<{ close(): Promise<void> }> {
  const directory = controlDirectory(dataDir);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await chmod(directory, 0o700);
  await rm(join(directory, SOCKET), { force: true });
  const near = await nearby(directory);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    void serve(socket, injector);
  });
  server.maxConnections = INJECT_LIMITS.maxControlConnections;
  await once(server.listen(near.address(SOCKET)), 'listening');
  server.on('error', () => undefined); // A failed accept affects only that client.
  await chmod(join(directory, SOCKET), 0o600);
  return {
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await once(server.close(), 'close');
      await near.close();
    },
  };
}

async function serve(socket: Socket, injector: Injector): Promise<void> {
  const lines = linesOf(socket);
  const send = (reply: Reply): void => void socket.write(`${JSON.stringify(reply)}\n`);
  socket.on('data', () => socket.bytesRead > INJECT_LIMITS.maxCommandBytes && socket.destroy());
  socket.setTimeout(INJECT_LIMITS.callMs, () => socket.destroy());
  try {
    const command = JSON.parse((await lines.next()).value) as Command;
    socket.setTimeout(0);
    const hasHook = command.name === 'inject' && command.hasHook === true;
    send({
      result: await (hasHook ? withHook(command.fault, injector, { socket, lines, send }) : run(command, injector)),
    });
  } catch (error) {
    const isUsage = error instanceof TypeError || error instanceof RangeError || error instanceof SyntaxError;
    send({ error: messageOf(error), isUsage });
  }
  socket.end();
}

async function run(command: Command, injector: Injector): Promise<unknown> {
  switch (command.name) {
    case 'inject':
      return injector.inject(parseFault(command.fault));
    case 'heal': {
      const healed = injector.active().filter(({ id }) => command.id === undefined || id === command.id);
      if (command.id !== undefined && healed.length === 0) throw new RangeError(`fault ${command.id} is not active`);
      await (command.id === undefined ? injector.heal() : injector.healOne(command.id));
      return healed;
    }
    case 'list':
      return injector.active();
    case 'leader':
      return injector.leader();
    case 'requests':
      return injector.requests(command.user);
    case 'etcd-endpoints':
      return injector.etcdEndpointsOf(command.user);
    default:
      throw new TypeError('unknown command');
  }
}

/** Injects a fault whose hook runs in the client. It is healed when the client disconnects. */
async function withHook(
  fault: unknown,
  injector: Injector,
  client: { readonly socket: Socket; readonly lines: AsyncIterator<string>; readonly send: (reply: Reply) => void },
): Promise<ActiveFault> {
  const injected = await injector.inject(parseFault(fault), (fired) => {
    client.send({ fired });
    return client.lines.next().catch(() => undefined);
  });
  client.send({ armed: injected });
  if (client.socket.closed) await injected.heal();
  else client.socket.once('close', () => void injected.heal());
  await injector.untilOver(injected.id);
  return injected;
}

/** The supervisor rejected a command, or could not carry it out. */
export class ControlError extends Error {
  override readonly name = 'ControlError';
  readonly isUsage: boolean;

  constructor(message: string, { isUsage }: { readonly isUsage: boolean }) {
    super(message);
    this.isUsage = isUsage;
  }
}

/** Sends a command. Errors: ControlError; ENOENT or ECONNREFUSED if no cluster that allows faults is running. */
export async function sendCommand<Name extends keyof Commands>(
  dataDir: string,
  command: { readonly name: Name } & Commands[Name]['given'],
  onProgress?: (progress: Progress) => Promise<void>,
): Promise<Commands[Name]['result']> {
  const near = await nearby(controlDirectory(dataDir));
  const socket = connect(near.address(SOCKET));
  try {
    await once(socket, 'connect');
    if (onProgress === undefined) socket.setTimeout(INJECT_LIMITS.commandMs, () => socket.destroy());
    socket.write(`${JSON.stringify(command)}\n`);
    for await (const line of linesOf(socket)) {
      const reply = JSON.parse(line) as Reply;
      if ('result' in reply) return reply.result as Commands[Name]['result'];
      if ('error' in reply) throw new ControlError(reply.error, reply);
      await onProgress?.(reply);
      if ('fired' in reply) socket.write('\n');
    }
    throw new ControlError('the cluster stopped, or did not respond in time', { isUsage: false });
  } finally {
    socket.destroy();
    await near.close();
  }
}

function linesOf(socket: Socket): AsyncIterableIterator<string> {
  const lines = createInterface({ input: socket });
  lines.on('error', () => undefined); // 'close' follows.
  socket.on('error', () => undefined);
  socket.once('close', () => lines.close());
  return lines[Symbol.asyncIterator]();
}

async function nearby(directory: string): Promise<Nearby> {
  const near = await Nearby.of(directory);
  if (near !== undefined) return near;
  throw new ControlError(`cannot use a Unix socket in ${directory}: choose a shorter --data-dir`, { isUsage: true });
}
