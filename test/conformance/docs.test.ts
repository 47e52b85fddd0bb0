import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { Endpoints } from '../../cli/up/endpoints.ts';
import { type Running, run, start } from '../kit/process.ts';
import { assertAsShown, linkPrograms, MAIN, readManual, type Step, skip, stepsOf } from './doc-steps.ts';

const ROOT = process.cwd();

/** A folder as a reader of the pages has it: `keelson-data` in it, and the programs on the path. */
async function startedFolder(...flags: string[]): Promise<{ readonly folder: string; readonly cluster: Running }> {
  const folder = await mkdtemp(join(tmpdir(), 'keelson docs '));
  await linkPrograms(folder);
  await symlink(join(ROOT, 'docs'), join(folder, 'docs'));
  const cluster = start(process.execPath, [MAIN, 'up', '--port', '0', ...flags], { cwd: folder });
  await cluster.waitFor(/Ctrl-C stops it\./, 180_000).catch(async (error: unknown) => {
    await cluster.stop();
    await rm(folder, { recursive: true, force: true });
    throw error;
  });
  return { folder, cluster };
}

/** Pages name the usual ports; the cluster of a test has free ones. */
async function withItsPorts(folder: string): Promise<(command: string) => string> {
  const path = join(folder, 'keelson-data', 'endpoints.json');
  const { members, apiservers } = JSON.parse(await readFile(path, 'utf8')) as Endpoints;
  const plan = JSON.parse(await readFile(join(folder, 'keelson-data', 'cluster.json'), 'utf8')) as {
    readonly members: readonly { readonly securePort: number }[];
  };
  const ports = new Map<string, string>([
    ...members.map(({ client }, i) => [String(2379 + 10 * i), new URL(client).port] as const),
    ...plan.members.map(({ securePort }, i) => [String(2381 + 10 * i), String(securePort)] as const),
    ...apiservers.map(({ url }, i) => [String(6443 + i), new URL(url).port] as const),
  ]);
  return (command) =>
    command.replace(/127\.0\.0\.1:(\d+)/g, (all, port: string) => `127.0.0.1:${ports.get(port) ?? all.slice(10)}`);
}

/** The README runs the checkout's `keelson` with npx. Outside a checkout, npx would ask the registry for it. */
const withoutNpx = (command: string): string => command.replace(/^npx keelson /, 'keelson ');

async function check(steps: readonly Step[]): Promise<void> {
  const { folder, cluster } = await startedFolder();
  try {
    const real = await withItsPorts(folder);
    // One shell for the page, since its commands export variables. Each output ends with a line that has the exit code.
    const script = steps.map(({ command }) => `${real(withoutNpx(command))}\necho "@@ $?"`).join('\n');
    const { PATH = '' } = process.env;
    const { stdout } = await run('bash', ['-c', `exec 2>&1\n${script}`], {
      cwd: folder,
      env: { PATH: `${join(folder, 'bin')}:${PATH}` },
      timeoutMs: 480_000,
    });
    const answers = stdout.split(/@@ (\d+)\n/);
    for (const [i, step] of steps.entries()) assertAsShown(step, answers[2 * i] ?? '', Number(answers[2 * i + 1]));
  } finally {
    await cluster.stop();
    await rm(folder, { recursive: true, force: true });
  }
}

const pages = (await readdir(join(ROOT, 'docs'), { recursive: true }))
  .filter((name) => name.endsWith('.md'))
  .sort()
  .map((name) => join('docs', name));
/** The pages of one session share a cluster and a shell, in this order. Every other page gets its own. */
const SHARED = [
  ['README.md', 'docs/testing/local-cluster.md'],
  [
    'docs/operating/console.md',
    'docs/operating/monitoring.md',
    'docs/backup/snapshots.md',
    'docs/backup/undo.md',
    'docs/replacing/tls.md',
  ],
];
const sessions = [...SHARED, ...pages.filter((path) => !SHARED.flat().includes(path)).map((path) => [path])];

describe('the commands of the manual work as printed', { skip }, async () => {
  for (const paths of sessions) {
    const texts = await Promise.all(paths.map((path) => readFile(join(ROOT, path), 'utf8')));
    const steps = texts.flatMap((text) => stepsOf(text, 'test'));
    if (steps.length > 0) it(paths.join(', then '), () => check(steps));
  }
});

it("the README's command records a cluster", { skip }, async () => {
  const [step = assert.fail('no command')] = stepsOf(await readFile(join(ROOT, 'README.md'), 'utf8'), 'record');
  const args = step.command.replace('npx keelson ', '').split(' ');
  const { folder, cluster } = await startedFolder('--members=1');
  const archive = join(folder, 'archive');
  let recorder: Running | undefined;
  try {
    await mkdir(archive);
    await symlink(join(folder, 'keelson-data', 'kubeconfig'), join(folder, 'prod.yaml'));
    await writeFile(join(folder, 'backup.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
    const local = args.map((word) => (word.startsWith('s3://') ? pathToFileURL(archive).href : word));
    recorder = start(process.execPath, [MAIN, ...local], { cwd: folder });
    await recorder.waitFor(/archived a base/, 180_000);
  } finally {
    await recorder?.stop();
    await cluster.stop();
    await rm(folder, { recursive: true, force: true });
  }
});

it("the README's chaos finding is that of the tutorial, which chaos-run.test.ts runs", async () => {
  const searchIn = (page: string): Step =>
    stepsOf(page, 'chaos').find(({ command }) => command.includes('keelson chaos run')) ?? assert.fail('no chaos run');
  const readme = searchIn(await readFile(join(ROOT, 'README.md'), 'utf8'));
  const tutorial = searchIn(readManual('testing/chaos-tutorial.md'));
  assert.equal(withoutNpx(readme.command), tutorial.command);
  assert.deepEqual(readme.shown, tutorial.shown.slice(0, 4));
});
