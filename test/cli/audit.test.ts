import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { apiServerSettings } from '../../config/apiserver/options.ts';
import { Settings } from '../../config/settings.ts';
import { UsageError } from '../../config/usage-error.ts';
import { openAudit } from '../../server/apiserver/audit.ts';
import { startWholeServer } from '../apiserver/kit/server.ts';
import { sendJson, startWebhook } from '../apiserver/kit/webhook.ts';

const POLICY =
  'apiVersion: audit.k8s.io/v1\nkind: Policy\nstage: none\nrules: [{ level: Metadata, verbs: [create], users: [admin] }]\n';

describe('the flags of the audit log', { timeout: 180_000 }, () => {
  let folder: string;
  const path = (name: string): string => join(folder, name);
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'keelson-audit-flags-'));
    await writeFile(path('policy.yaml'), POLICY);
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const warnings: object[] = [];
  const logger = {
    info: () => undefined,
    warn: (fields: object) => void warnings.push(fields),
    error: () => undefined,
  };
  const open = (flags: Readonly<Record<string, string>>) => {
    const all = { 'audit-policy-file': path('policy.yaml'), ...flags };
    const { audit } = apiServerSettings(Settings.of('apiserver', all));
    assert.ok(audit);
    return openAudit(audit, logger as unknown as Parameters<typeof openAudit>[1]);
  };

  it('write to a file and to a webhook, and both have every event when the server has stopped', async () => {
    const hook = await startWebhook((_, response) => sendJson(response, {}));
    await writeFile(path('webhook'), hook.kubeconfig);
    const audit = await open({
      'audit-log-path': path('logs/audit.log'),
      'audit-log-mode': 'blocking-strict',
      'audit-webhook-config-file': path('webhook'),
    });
    const server = await startWholeServer({ audit });
    try {
      const maps = '/api/v1/namespaces/default/configmaps';
      assert.equal((await server.send('POST', maps, { metadata: { name: 'a' } })).code, 201);
      await server.send('GET', maps);
    } finally {
      await server.close();
      await hook.close();
    }
    const lines = (await readFile(path('logs/audit.log'), 'utf8')).trim().split('\n');
    const stages = lines.map((line) => JSON.parse(line)).map(({ stage, verb }) => `${verb} ${stage}`);
    assert.deepEqual(stages, ['create RequestReceived', 'create ResponseComplete']);
    const sent = hook.received.flatMap(({ body }) => JSON.parse(body).items);
    assert.deepEqual(
      sent.map(({ stage, verb }) => `${verb} ${stage}`),
      stages,
    );
    assert.deepEqual(warnings, [{ faults: ['unknown field "stage"'] }]);
  });

  it('are rejected when the file cannot be written', () =>
    assert.rejects(
      open({ 'audit-log-path': path('policy.yaml/audit.log') }),
      (error) => error instanceof UsageError && /--audit-log-path: cannot write \S+: E/.test(error.message),
    ));
});
