import assert from 'node:assert/strict';
import { it } from 'node:test';
import { validateWebhookUrl } from '../../../apiserver/api/admissionregistration/webhook-rules.ts';

it("a webhook's URL is valid only if the client calls the host that it shows", () => {
  const ascii = Array.from({ length: 128 }, (_, code) => String.fromCharCode(code));
  const hosts = [...ascii, '%2e', '%41'].filter((part) => part !== '/').map((part) => `a${part}.example`);
  const valid = hosts.filter((host) => validateWebhookUrl(`https://${host}`, 'url').length === 0);
  assert.ok(valid.includes('a-.example'));
  for (const host of valid.filter((one) => URL.canParse(`https://${one}`)))
    assert.equal(new URL(`https://${host}`).host, host.toLowerCase());
});
