import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { impersonate } from '../../../apiserver/authn/impersonation.ts';
import { attributesOf } from '../../../apiserver/authz/authorize.ts';
import type { Authorizer } from '../../../apiserver/authz/authorizer.ts';
import { alwaysDeny } from '../../../apiserver/authz/modes.ts';
import { ruleOf } from '../../../apiserver/authz/policy/rule.ts';
import { ruleAllows } from '../../../apiserver/authz/rules.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { parseRequest } from '../../../apiserver/filters/request-info.ts';
import type { UserInfo } from '../../../apiserver/request.ts';

const AGENT: UserInfo = {
  name: 'system:serviceaccount:a:agent',
  uid: '',
  groups: [],
  extra: { 'authentication.kubernetes.io/node-name': ['n1'] },
};

/** Lists Pods as `wanted`. Returns the constraint and the groups, or `denied`. */
async function outcome(lines: readonly string[], wanted: Partial<UserInfo>): Promise<string> {
  const authorizer: Authorizer = {
    ...alwaysDeny,
    authorize: async (asked) => ({
      decision: lines.some((line) => ruleAllows(ruleOf(line), asked)) ? 'allow' : 'no-opinion',
      reason: '',
    }),
  };
  const request = attributesOf(parseRequest('GET', '/api/v1/pods', new URLSearchParams()).info, AGENT);
  try {
    const as = await impersonate(authorizer, request, { name: 'bob', uid: '', groups: [], extra: {}, ...wanted });
    return [as.constraint || 'impersonate', ...as.user.groups].join(' ').replaceAll('system:', '');
  } catch (error) {
    assert.ok(error instanceof ApiError && error.code === 403);
    return 'denied';
  }
}

const may = (mode: string, identities: string, action = 'list | core | pods'): readonly string[] => [
  `impersonate:${mode} | authentication.k8s.io | ${identities}`,
  `impersonate-on:${mode}:${action}`,
];
const ACCOUNT = 'system:serviceaccount:b:robot';

const rows: readonly (readonly [rules: readonly string[], wanted: Partial<UserInfo>, outcome: string])[] = [
  [[], {}, 'denied'],
  [['impersonate | core | users'], {}, 'impersonate authenticated'],
  [['impersonate | core | users'], { name: 'system:anonymous' }, 'impersonate unauthenticated'],
  [['impersonate | core | users'], { name: 'system:node:n1' }, 'impersonate authenticated'],
  [['impersonate | core | users'], { groups: ['g'] }, 'denied'],
  [['impersonate | core | users'], { uid: '1' }, 'denied'],
  [['impersonate | core | users'], { extra: { constructor: ['x'] } }, 'denied'],
  [['impersonate | core | users'], { name: ACCOUNT }, 'denied'],
  [['impersonate | core | serviceaccounts'], { name: 'system:serviceaccount:b:Not_A_Name' }, 'denied'],
  [may('user-info', 'users | bob'), {}, 'impersonate:user-info authenticated'],
  [may('user-info', 'users | ann'), {}, 'denied'],
  [may('user-info', 'users', 'get | core | pods'), {}, 'denied'],
  [may('user-info', 'users', 'list | core | secrets'), {}, 'denied'],
  [may('user-info', '*'), { groups: ['g'], extra: { 'acme.io/a': ['b'] } }, 'impersonate:user-info g authenticated'],
  [may('user-info', '*'), { groups: ['system:masters'] }, 'denied'],
  [may('user-info', '*'), { groups: [''] }, 'denied'],
  [may('user-info', '*'), { extra: { plain: ['b'] } }, 'denied'],
  [may('user-info', '*'), { name: ACCOUNT }, 'denied'],
  [may('user-info', '*'), { name: 'system:node:n1' }, 'denied'],
  [
    may('serviceaccount', '*'),
    { name: ACCOUNT },
    'impersonate:serviceaccount serviceaccounts serviceaccounts:b authenticated',
  ],
  [may('serviceaccount', '*'), { name: ACCOUNT, groups: ['g'] }, 'denied'],
  [may('arbitrary-node', 'nodes | n2'), { name: 'system:node:n2' }, 'impersonate:arbitrary-node nodes authenticated'],
  [may('associated-node', 'nodes'), { name: 'system:node:n1' }, 'impersonate:associated-node nodes authenticated'],
  [may('associated-node', 'nodes'), { name: 'system:node:n2' }, 'denied'],
];

describe('impersonation', () => {
  for (const [rules, wanted, expected] of rows)
    it(`${JSON.stringify(wanted)} with [${rules.join('; ')}]: ${expected}`, async () =>
      assert.equal(await outcome(rules, wanted), expected));
});
