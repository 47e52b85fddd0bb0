import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Consent, requireConsent } from '../../config/consent.ts';

function user(options: { isGiven?: boolean; answer?: boolean }): Consent & { readonly seen: string[] } {
  const seen: string[] = [];
  const { isGiven = false, answer } = options;
  const ask = async (question: string): Promise<boolean> => {
    seen.push(question);
    return answer === true;
  };
  const warn = (line: string): void => void seen.push(`warning: ${line}`);
  return { flag: '--allow-data-loss', isGiven, ask: answer === undefined ? undefined : ask, warn, seen };
}

const loss = (): string[] => ['2 writes are lost'];
const failing = (): never => {
  throw new Error('the archive does not respond');
};

test('a step without a loss needs no consent', async () => {
  const consent = user({ answer: false });
  assert.equal(await requireConsent(consent, () => []), false);
  assert.deepEqual(consent.seen, []);
});

test('a missing terminal is no consent', async () => {
  const message = '2 writes are lost. Nothing was changed; --allow-data-loss accepts the loss';
  await assert.rejects(requireConsent(user({}), loss), { message, code: 1 });
});

test('a terminal shows the loss, and its answer decides', async () => {
  const consent = user({ answer: true });
  assert.equal(await requireConsent(consent, loss), true);
  assert.deepEqual(consent.seen, ['keelson: 2 writes are lost\nContinue?']);
  await assert.rejects(requireConsent(user({ answer: false }), loss), /cancelled\. Nothing was changed/);
});

test('a failed check is a possible loss, which the flag accepts without a question', async () => {
  await assert.rejects(requireConsent(user({}), failing), /would lose: the archive does not respond\. Nothing was/);
  const consent = user({ isGiven: true, answer: false });
  assert.equal(await requireConsent(consent, failing), true);
  assert.deepEqual(consent.seen, ['warning: cannot check what this step would lose: the archive does not respond']);
});
