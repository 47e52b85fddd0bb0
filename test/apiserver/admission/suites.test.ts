import { after, before, describe } from 'node:test';
import { type Send, startWholeServer, type WholeServer } from '../kit/server.ts';
import { policySuite } from './policy-suite.ts';
import { webhookSuite } from './webhook-suite.ts';

describe('extensions of admission', () => {
  let api: WholeServer;
  before(async () => {
    api = await startWholeServer();
  });
  after(() => api.close());
  const send: Send = (...request) => api.send(...request);

  webhookSuite(send);
  policySuite(send, 'validating');
  policySuite(send, 'mutating');
});
