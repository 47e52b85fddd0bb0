import assert from 'node:assert/strict';
import { it } from 'node:test';
import { secret } from '../../../apiserver/api/core/secret.ts';
import { LAST_USED, legacyTokenUse } from '../../../apiserver/authn/legacy-token-use.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { decoded } from '../kit/decoded.ts';

it('the use of a token in a Secret is recorded once a day', async () => {
  const written: string[] = [];
  let wallMs = Date.parse('2026-05-05T10:00:00Z');
  const labels: Record<string, string> = {};
  const setLabel = async (_: unknown, name: string, value: string): Promise<void> => {
    written.push(`${name}=${value}`);
    labels[name] = value;
  };
  const note = legacyTokenUse({ setLabel }, { ...machineClock, wallMs: () => wallMs }, () => assert.fail());
  const use = async (): Promise<void> => {
    note(decoded(secret, { metadata: { name: 'token', namespace: 'default', uid: 'u', labels } }));
    await new Promise(setImmediate);
  };
  await use();
  await use();
  wallMs += 24 * 3_600_000;
  await use();
  // Another API server has seen the next day already.
  labels[LAST_USED] = '2026-05-07';
  await use();
  assert.deepEqual(written, [`${LAST_USED}=2026-05-05`, `${LAST_USED}=2026-05-06`]);
});
