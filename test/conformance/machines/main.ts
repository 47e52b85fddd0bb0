/** Boots empty machines and an S3 server for trials by hand. README.md has the usage. */

import { existsSync, rmSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ADDRESSES, type MachineName } from './files.ts';
import type { SystemdMachine } from './machine.ts';
import { bootMachines } from './rack.ts';
import { startS3 } from './s3.ts';

const ACTIONS: Readonly<Record<string, (machine: SystemdMachine) => Promise<void>>> = {
  off: (machine) => machine.powerOff(),
  on: (machine) => machine.powerOn(),
  reboot: (machine) => machine.reboot(),
  cut: (machine) => machine.setLink('down'),
  connect: (machine) => machine.setLink('up'),
};

const [folder = '', ...names] = process.argv.slice(2);
if (names.length === 0 || !names.every((name): name is MachineName => name in ADDRESSES))
  throw new Error(`usage: main.js FOLDER NAME...; the names are ${Object.keys(ADDRESSES).join(' ')}`);
const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => stop.abort());
await mkdir(folder, { recursive: true });
const machines = await bootMachines(names);
try {
  const credentials = await startS3(machines);
  await Promise.all(machines.all.map(writeLogin));
  process.stdout.write(`/srv is ${machines.shared}\ns3://backups needs ${credentials}\nready; pid ${process.pid}\n`);
  for (; !stop.signal.aborted; await delay(200)) await Promise.all(machines.all.map(obey));
} finally {
  for (const name of names) rmSync(join(folder, name), { force: true });
  await machines.close();
}

async function obey(machine: SystemdMachine): Promise<void> {
  for (const [name, act] of Object.entries(ACTIONS)) {
    const request = join(folder, `${machine.name}.${name}`);
    if (!existsSync(request)) continue;
    await act(machine).catch((error) => process.stderr.write(`${error}\n`));
    await writeLogin(machine);
    rmSync(request);
  }
}

function writeLogin({ name, login }: SystemdMachine): Promise<void> {
  return writeFile(join(folder, name), `#!/bin/sh\nexec ${login.join(' ')} "$@"\n`, { mode: 0o755 });
}
