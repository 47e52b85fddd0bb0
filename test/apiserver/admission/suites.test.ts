import { after, before, describe } from 'node:test';
import { type Send, startWholeServer, type WholeServer } from '../kit/server.ts';
import { pluginSuite } from './plugin-suite.ts';
import { policySuite } from './policy-suite.ts';
import { webhookSuite } from './webhook-suite.ts';

describe('admission', () => {
  let api: WholeServer;
  before(async () => {
    api = await startWholeServer({
      authorizationModes: ['Node', 'RBAC'],
      admission: { enable: ['NodeRestriction'], disable: [] },
    });
  });
  after(() => api.close());
  const send: Send = (...request) => api.send(...request);

  pluginSuite(send);
  webhookSuite(send);
  policySuite(send, 'validating');
  policySuite(send, 'mutating');
});
