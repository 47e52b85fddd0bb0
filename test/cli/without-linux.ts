// Loaded with `--import`, this takes away from a Node process what macOS lacks. It is no emulation of macOS.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';

const LINUX_ONLY = /^\/(?:proc|sys|dev\/shm)(?:\/|$)/;
const MAX_SOCKET_PATH_BYTES = 103;

const real = process.platform;
Object.defineProperty(process, 'platform', {
  // RocksDB's loader must still find this machine's binary.
  get: () => (/locateBinding|rocksdb-js|msgpackr/.test(new Error().stack?.split('\n')[2] ?? '') ? real : 'darwin'),
});
process.availableMemory = () => 50 * 2 ** 20;

/** Passes the arguments of some methods through `change`. */
function intercept(owner: object, names: readonly string[], change: (args: unknown[]) => unknown[]): void {
  for (const name of names) {
    const original = Reflect.get(owner, name);
    if (typeof original !== 'function') continue;
    const apply = (target: typeof original, self: unknown, args: unknown[]) =>
      Reflect.apply(target, self, change(args));
    Reflect.set(owner, name, new Proxy(original, { apply }));
  }
}

const READS = ['access', 'exists', 'lstat', 'open', 'readdir', 'readFile', 'readlink', 'realpath', 'stat', 'writeFile'];
for (const owner of [fs, fs.promises])
  intercept(owner, [...READS, ...READS.map((name) => `${name}Sync`)], ([path, ...rest]) => [
    typeof path === 'string' && LINUX_ONLY.test(path) ? `/absent${path}` : path,
    ...rest,
  ]);

/** Ends the process, because a caller could take an error for an address that is in use. */
function checkAddress(args: unknown[]): unknown[] {
  const [first, second] = args.flat();
  const { path, host } = (typeof first === 'object' ? first : { path: first, host: second }) as Record<string, unknown>;
  const isBadPath =
    typeof path === 'string' &&
    (path.startsWith('\0') || LINUX_ONLY.test(path) || Buffer.byteLength(path) > MAX_SOCKET_PATH_BYTES);
  if (isBadPath || (typeof host === 'string' && /^127\.(?!0\.0\.1$)/.test(host))) {
    fs.writeSync(2, `only Linux has the address ${JSON.stringify(isBadPath ? path : host)}\n`);
    process.exit(70);
  }
  return args;
}
intercept(net.Server.prototype, ['listen'], checkAddress);
intercept(net.Socket.prototype, ['connect'], checkAddress);
syncBuiltinESMExports();
