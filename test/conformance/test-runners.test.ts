import assert from 'node:assert/strict';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { clientAt, temporaryFolder } from '../kit/cluster.ts';
import { run } from '../kit/process.ts';

/** The real Vitest and Jest run the manual's examples, and a cluster under their fake timers. */

async function exampleOf(fence: string): Promise<string> {
  const page = await readFile('docs/testing/start-cluster.md', 'utf8');
  const [, example] = new RegExp(`^\`\`\`${fence}\n(.*?)^\`\`\`$`, 'ms').exec(page) ?? [];
  assert.ok(example, `the manual has no example for ${fence}`);
  return example;
}

/** Runs a test runner in a new project with these files, and returns its output. */
async function runIn(t: TestContext, command: readonly string[], files: Record<string, string>): Promise<string> {
  const project = await temporaryFolder();
  t.after(() => project.remove());
  for (const [name, text] of Object.entries(files)) await writeFile(join(project.path, name), text);
  await mkdir(join(project.path, 'node_modules'));
  await symlink(process.cwd(), join(project.path, 'node_modules', 'keelson'));
  await symlink(clientAt('npm/node_modules/vitest'), join(project.path, 'node_modules', 'vitest'));
  const options = { cwd: project.path, timeoutMs: 240_000, env: { NO_COLOR: '1', TMPDIR: project.path } };
  const { code, stdout, stderr } = await run(process.execPath, command, options);
  assert.equal(code, 0, stdout + stderr);
  return stdout + stderr;
}

/** Needs the timers of an election, a controller and a webhook call, and certificates that are valid today. */
const underFakeTimers = (runner: 'vi' | 'jest'): string => `
test('a cluster keeps real time under fake timers', async () => {
  ${runner}.setSystemTime(0);
  const cluster = await startCluster({ members: 3 });
  try {
    expect(cluster.now().getUTCFullYear()).toBeGreaterThan(2000);
    let handle;
    const created = new Promise((resolve) => (handle = ({ object }) => resolve(object.metadata.labels)));
    const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
    await cluster.addWebhook({ type: 'validating', rules, handle });
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'task' }] } };
    await cluster.apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'task' }, spec: { template } });
    expect(await created).toMatchObject({ 'job-name': 'task' });
    await cluster.advance(3000);
    await cluster.stopMember(2);
    await cluster.startMember(2);
    expect(${runner}.getTimerCount()).toBe(0);
    expect(Date.now()).toBe(0);
  } finally {
    await cluster.stop();
  }
});
`;

test('Vitest', async (t) => {
  const imports = "import { expect, test, vi } from 'vitest';\nvi.useFakeTimers();\n";
  // Vitest would transform a linked package, unlike an installed one.
  const config = 'testTimeout: 120000, hookTimeout: 120000, server: { deps: { external: [/\\/dist\\//] } }';
  const output = await runIn(t, [clientAt('npm/node_modules/vitest/vitest.mjs'), 'run'], {
    'vitest.config.mjs': `export default { test: { ${config} } };`,
    'example.test.ts': await exampleOf('ts vitest'),
    // The timers are fake before the package is loaded.
    'timers.test.mjs': `${imports}const { startCluster } = await import('keelson');\n${underFakeTimers('vi')}`,
  });
  assert.match(output, /Tests +2 passed/);
});

test('Jest, with CommonJS and its default settings', async (t) => {
  const imports = "jest.useFakeTimers();\nconst { startCluster } = require('keelson');\n";
  const output = await runIn(t, [clientAt('jest/node_modules/jest/bin/jest.js'), '--testTimeout=120000'], {
    'package.json': '{}',
    'example.test.js': await exampleOf('js jest'),
    'timers.test.js': imports + underFakeTimers('jest'),
  });
  assert.match(output, /Tests: +2 passed/);
});
